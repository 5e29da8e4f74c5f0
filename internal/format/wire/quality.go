package wire

// Quality is what is known of how good a server is.
type Quality struct {
	Name  string        `json:"name" example:"@acme/postgres" doc:"Server name."`
	Total int           `json:"total" doc:"Average of the parts that have data, 0 to 100." example:"82"`
	Parts []QualityPart `json:"parts" doc:"The parts of the score."`
}

// QualityPart is one side of it.
type QualityPart struct {
	Name     string     `json:"name" enum:"documentation,maintenance,popularity,conformance,security" doc:"What this part measures."`
	Points   *int       `json:"points,omitempty" doc:"0 to 100. Missing if there is no data." example:"75"`
	Evidence []Evidence `json:"evidence" doc:"Facts that the points are based on."`
}

// Evidence is one fact and what it adds.
type Evidence struct {
	Fact   string `json:"fact" example:"last release 12 days ago" doc:"The fact, in words."`
	Points int    `json:"points" doc:"Points for this fact." example:"20"`
	Of     int    `json:"of" doc:"Maximum points." example:"30"`
}

// Installs are counts of installs by mcpm from this hub.
type Installs struct {
	Name  string       `json:"name" example:"@acme/postgres" doc:"Server name."`
	Total int64        `json:"total" doc:"Number of installs since the first release." example:"1280"`
	Days  []InstallDay `json:"days" doc:"Oldest first. Days without installs are left out."`
}

// InstallDay is the count of one day.
type InstallDay struct {
	Day      string `json:"day" format:"date" example:"2026-01-31" doc:"Day in UTC."`
	Installs int64  `json:"installs" doc:"Number of installs on that day." example:"17"`
}
