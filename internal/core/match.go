package core

// Reason says where a server matches a search.
type Reason struct {
	Field string     `json:"field" enum:"name,title,keyword,category,tool,resource,prompt,skill,input,description,readme,meaning"`
	Value string     `json:"value,omitempty" doc:"The name that matches." example:"query"`
	Text  []Fragment `json:"text,omitempty" doc:"The text around the match, in pieces."`
}

// Fragment is a piece of a text.
type Fragment struct {
	Text string `json:"text"`
	Hit  bool   `json:"hit,omitempty" doc:"These words match."`
}

// Suggestion is a name that begins with the text in a search box.
type Suggestion struct {
	Kind    string `json:"kind" enum:"server,tool,resource,prompt,skill"`
	Value   string `json:"value" example:"@acme/postgres"`
	Title   string `json:"title,omitempty"`
	Maker   string `json:"maker,omitempty" doc:"Who makes the server, according to its name or its catalog." example:"@acme"`
	Servers int    `json:"servers,omitempty" doc:"How many servers declare it."`
}
