package toolcall

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

const exampleSchema = `{"properties": {"text": {"type": "string"}, "n": {"type": "integer"}, "on": {"type": ["boolean", "null"]}, "any": {},
	"tags": {"type": "array", "items": {"type": "string"}}, "ids": {"anyOf": [{"type": "array", "items": {"type": "number"}}, {"type": "null"}]},
	"filter": {"type": "object"}}}`

func TestArguments(t *testing.T) {
	var s Schema
	if err := json.Unmarshal([]byte(exampleSchema), &s); err != nil {
		t.Fatal(err)
	}

	for words, want := range map[string]string{
		"text=007 n=12345678901234567890 on=true": `{"n":12345678901234567890,"on":true,"text":"007"}`,
		`text=a=b any=1 filter={"a":1}`:           `{"any":1,"filter":{"a":1},"text":"a=b"}`,
		`tags=1 tags=["b","c"] ids=1.5 any=x`:     `{"any":"x","ids":[1.5],"tags":["1","b","c"]}`,
		"n=1.5":                                   `n must be of the type integer; it is "1.5"`,
		"ids=x":                                   `ids must be of the type array or null; it is "x"`,
		"n=1 n=2":                                 "n is given twice",
		"text":                                    `"text" is not of the form KEY=VALUE`,
		"txt=a":                                   `the tool has no parameter "txt"`,
	} {
		arguments, problem := s.Arguments(strings.Fields(words))

		got := string(jsonrpc.Encode(arguments))
		if problem != nil {
			got = problem.Message
		}

		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", words, got, want)
		}
	}
}

// pydanticSchema and zodSchema have the forms that these libraries write.
const (
	pydanticSchema = `{"$defs": {"Color": {"enum": ["1", "2"], "type": "string"}, "Request": {"type": "object", "required": ["color"], "properties": {
		"color": {"$ref": "#/$defs/Color"}, "limit": {"anyOf": [{"type": "integer"}, {"type": "null"}], "default": null},
		"parent": {"anyOf": [{"$ref": "#/$defs/Request"}, {"type": "null"}]}}}}, "required": ["request"],
		"properties": {"request": {"$ref": "#/$defs/Request"}, "old": {"allOf": [{"$ref": "#/$defs/Color"}]}, "note": {"type": ["string", "null"]}}}`
	zodSchema = `{"allOf": [{"properties": {"from": {"anyOf": [{"type": "string", "const": "auto"}, {"type": "number"}]}}}, {"properties": {
		"to": {"$ref": "#/allOf/0/properties/from"}, "shape": {"oneOf": [{"properties": {"kind": {"const": "1"}, "radius": {"type": "number"}}},
		{"properties": {"kind": {"const": "2"}}}]}}}]}`
)

func TestArgumentsWithReferences(t *testing.T) {
	for _, c := range []struct{ schema, words, want string }{
		{pydanticSchema, "old=1 note=null", `{"note":null,"old":"1"}`},
		{pydanticSchema, "request.color=2 request.limit=null", `{"request":{"color":"2","limit":null}}`},
		{pydanticSchema, `request={"color":"1"} request.limit=3`, `{"request":{"color":"1","limit":3}}`},
		{pydanticSchema, "request.colour=2", `the tool has no parameter "request.colour"; it has request.color`},
		{pydanticSchema, "request=null", "request must be of the type object"},
		{zodSchema, "from=auto to=5 shape.kind=2 shape.radius=2", `{"from":"auto","shape":{"kind":"2","radius":2},"to":5}`},
	} {
		arguments, problem := ParseSchema([]byte(c.schema)).Arguments(strings.Fields(c.words))

		got := string(jsonrpc.Encode(arguments))
		if problem != nil {
			got = problem.Message
		}

		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s, want %s", c.words, got, c.want)
		}
	}
}

func TestParameters(t *testing.T) {
	var got []string
	for _, p := range ParseSchema([]byte(pydanticSchema)).Parameters() {
		got = append(got, p.Name+" "+p.Kind())
	}

	want := "request object, request.color string, request.limit integer or null, request.parent object or null, note string or null, old string"
	if strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}

func FuzzArguments(f *testing.F) {
	f.Add(exampleSchema, "tags=1", "tags=[2]")
	f.Add(pydanticSchema, "request.color=1", "request.parent.limit=null")
	f.Fuzz(func(t *testing.T, text, first, second string) {
		s := ParseSchema([]byte(text))
		s.Parameters()

		arguments, _ := s.Arguments([]string{first, second})
		for key, value := range arguments {
			if !json.Valid(value) {
				t.Errorf("%s is %s", key, value)
			}
		}
	})
}
