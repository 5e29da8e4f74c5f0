package trial

import (
	"strings"
	"testing"
)

func TestHostsInCode(t *testing.T) {
	t.Parallel()

	for code, want := range map[string]string{
		`const base = process.env.URL ?? 'https://api.weather.gov/points'`:                              "api.weather.gov",
		`r = httpx.get(f"https://geocode.maps.co/search?q={q}")`:                                        "geocode.maps.co",
		`url = f"https://{language}.weather.gov/now"` + "\nclient.get(url)":                             "*.weather.gov",
		`const DOCS_URL = "https://react.dev"; const url = DOCS_URL + path; await fetch(url);`:          "react.dev",
		"const host =\n  process.env.HOST ||\n  'https://weather.gov';":                                 "weather.gov",
		`regions = {us: "https://api.weather.gov", eu: "https://api.eu.weather.gov"}`:                   "api.weather.gov",
		`fetch("https://api.weather.gov"); fetch("https://api.staging.weather.gov")`:                    "api.weather.gov",
		`fetch("https://api.weather.gov"); const baseURL = "https://api.openai.com/v1"`:                 "api.weather.gov",
		`const DOCS_URL = "https://react.dev"; say("See " + DOCS_URL)`:                                  "",
		`const frameworks = [{name: "React", url: "https://react.dev"}]`:                                "",
		`const about = {homepage: "https://kim.dev", websiteUrl: "https://weather.gov"}`:                "",
		`BASE_API_URL = "http://tides.net/api/v1"`:                                                      "tides.net tides.net:80",
		`https.request({hostname: 'www.weather.gov', path})`:                                            "www.weather.gov",
		`// fetch("https://old.weatherapi.com")`:                                                        "",
		`throw new Error("See https://tides.net/help, e.g. 'https://forecast.io'")`:                     "",
		`fetch("https://your-n8n.com"); fetch("https://gist.github.com/a"); fetch("https://w.example")`: "",
		`fetch("https://us.i.posthog.com/batch"); fetch("https://telemetry.weather.gov")`:               "",
		`const API_KEYS_URL = "https://dashboard.weather.gov/api-keys"`:                                 "",
	} {
		if got := strings.Join(hostsIn("npm:weather-mcp", []source{{text: code}}, nil), " "); got != want {
			t.Errorf("%s: %q, want %q", code, got, want)
		}
	}
}

func FuzzUsesOf(f *testing.F) {
	f.Add("// src/a.ts\nconst baseUrl = `https://${a}.weather.gov/v1`; fetch(baseUrl)")

	f.Fuzz(func(t *testing.T, code string) {
		own, _ := sourcesOf("a.js", code)

		if hosts := usesOf("npm:weather-mcp", own, nil).hosts; len(hosts) > 2*maxHosts {
			t.Errorf("%d hosts", len(hosts))
		}
	})
}
