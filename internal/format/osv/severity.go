package osv

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// named returns the severity for a database's own word, or "".
func named(word string) core.Risk {
	if word == "" {
		return ""
	}

	if strings.EqualFold(word, "unimportant") || strings.EqualFold(word, "negligible") {
		return core.Low
	}

	risk, _ := core.ParseRisk(strings.Trim(word, "* ")) // other words are no rating

	return risk
}

// highest returns the highest severity among scores, or "".
func highest(scores []Score) (risk core.Risk) {
	for _, s := range scores {
		if r := Rate(s.Score); r.Rank() > risk.Rank() {
			risk = r
		}
	}

	return risk
}

// Rate returns the severity for a CVSS vector or a word such as "moderate", or "".
func Rate(text string) core.Risk {
	text = strings.TrimSpace(text)
	if score, ok := CVSS(text); ok {
		return RiskOf(score)
	}

	if score, ok := version2(text); ok {
		return RiskOf(score)
	}

	if score, err := strconv.ParseFloat(text, 64); err == nil && score >= 0 && score <= 10 {
		return RiskOf(score)
	}

	return named(text)
}

// version2 returns the base score of a vector of CVSS 2, such as AV:N/AC:L/Au:N/C:C/I:C/A:C.
func version2(vector string) (float64, bool) {
	valid, metrics := true, strings.Split(strings.TrimPrefix(strings.Trim(vector, "()"), "CVSS2#"), "/")
	weight := func(metric, letters string, weights ...float64) float64 {
		for i, letter := range letters {
			if slices.Contains(metrics, metric+":"+string(letter)) {
				return weights[i]
			}
		}

		valid = false

		return 0
	}

	harmless := 1.0
	for _, metric := range []string{"C", "I", "A"} {
		harmless *= 1 - weight(metric, "NPC", 0, 0.275, 0.66)
	}

	ease := 20 * weight("AV", "LAN", 0.395, 0.646, 1) * weight("AC", "HML", 0.35, 0.61, 0.71) * weight("Au", "MSN", 0.45, 0.56, 0.704)

	if harmless == 1 {
		return 0, valid
	}

	return math.Round((0.6*10.41*(1-harmless)+0.4*ease-1.5)*11.76) / 10, valid
}

// RiskOf returns the severity for a CVSS score.
func RiskOf(score float64) core.Risk {
	switch {
	case score >= 9:
		return core.Critical
	case score >= 7:
		return core.High
	case score >= 4:
		return core.Medium
	}

	return core.Low
}

// CVSS returns the base score of a vector of version 3. For version 4 it is an estimate: the score of the nearest vector
// of version 3.
func CVSS(vector string) (float64, bool) {
	version, rest, _ := strings.Cut(vector, "/")
	if version != "CVSS:3.0" && version != "CVSS:3.1" && version != "CVSS:4.0" {
		return 0, false
	}

	m := map[string]string{}

	for metric := range strings.SplitSeq(rest, "/") {
		name, value, _ := strings.Cut(metric, ":")
		m[name] = value
	}

	if version == "CVSS:4.0" {
		toVersion3(m)
	}

	return baseScore(m)
}

func toVersion3(m map[string]string) {
	if m["AT"] == "P" {
		m["AC"] = "H"
	}

	if m["UI"] == "P" || m["UI"] == "A" {
		m["UI"] = "R"
	}

	m["S"] = "U"

	for _, impact := range []string{"C", "I", "A"} {
		own, later := m["V"+impact], m["S"+impact]
		if m[impact] = own; later == "H" || later == "L" {
			m["S"] = "C"
		}

		if later == "H" || later == "L" && own == "N" {
			m[impact] = later
		}
	}
}

func baseScore(m map[string]string) (float64, bool) {
	valid, changed := m["S"] == "U" || m["S"] == "C", m["S"] == "C"

	// weight returns the weight at the position of the metric's value among the letters.
	weight := func(metric, letters string, weights ...float64) float64 {
		i := strings.Index(letters, m[metric])
		if len(m[metric]) != 1 || i < 0 {
			valid = false
			return 0
		}

		return weights[i]
	}

	harmless := 1.0
	for _, metric := range []string{"C", "I", "A"} {
		harmless *= 1 - weight(metric, "HLN", 0.56, 0.22, 0)
	}

	impact, privileges, scale := 6.42*(1-harmless), weight("PR", "NLH", 0.85, 0.62, 0.27), 1.0
	if changed {
		impact, privileges, scale = 7.52*(1-harmless-0.029)-3.25*math.Pow(1-harmless-0.02, 15), weight("PR", "NLH", 0.85, 0.68, 0.5), 1.08
	}

	ease := 8.22 * weight("AV", "NALP", 0.85, 0.62, 0.55, 0.2) * weight("AC", "LH", 0.77, 0.44) * privileges * weight("UI", "NR", 0.85, 0.62)

	if !valid || impact <= 0 {
		return 0, valid
	}

	return math.Ceil(math.Round(min(scale*(impact+ease), 10)*100_000)/10_000) / 10, true // rounded up, without errors of floating point
}
