package trial

import (
	"slices"
	"testing"
)

func TestHostsInCode(t *testing.T) {
	u := uses{server: "npm:weather-mcp"}
	u.read(`/*! safe-buffer. MIT License. Feross <https://feross.org/opensource> */
const base = process.env.URL ?? 'https://api.weather.gov/points', socket = "wss://live.open-meteo.com";
// fetch("https://old.weatherapi.com")
throw new Error("See https://yargs.js.org/docs or https://tides.net/help, e.g. 'https://forecast.io'");
const about = { homepage: "https://kim.dev", funding: "https://opencollective.com/w", placeholder: "https://jira.corp.net" };
for (const url of ["https://your-n8n.com", "https://gist.github.com/a", "https://my-openai.127.0.0.1.nip.io", "https://w.example"]) fetch(url);
r = httpx.get(f"https://geocode.maps.co/search?q={q}")`)

	if want := []string{"api.weather.gov", "live.open-meteo.com", "geocode.maps.co"}; !slices.Equal(u.hosts, want) {
		t.Errorf("%q, want %q", u.hosts, want)
	}
}
