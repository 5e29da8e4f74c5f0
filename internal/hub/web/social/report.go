package social

import (
	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/hub/security/moderation"
)

func (p *Pages) reportForm(q *request) (templ.Component, error) {
	content, err := p.Community.Describe(q.r.Context(), moderation.Kind(q.param("kind")), q.param("id"))
	if err != nil {
		return nil, err
	}

	q.Title = q.reportVerb() + " a " + string(content.Kind)

	return reportPage(q, content), nil
}

func (p *Pages) report(q *request) (string, error) {
	return q.r.URL.RequestURI() + "&sent=1", p.Moderation.ReportContent(q.r.Context(), q.actor, moderation.Kind(q.param("kind")), q.param("id"), q.typedReport())
}

func (p *Pages) hide(q *request) (string, error) {
	decided, err := p.Moderation.HideContent(q.r.Context(), q.actor, moderation.Kind(q.param("kind")), q.param("id"), q.typedReport())
	if err != nil {
		return "", err
	}

	return "/account/moderation/content/" + decided.ID, nil
}

func (q *request) typedReport() moderation.Report {
	return moderation.Report{Category: q.form.Get("category"), Message: q.form.Get("message")}
}

func (q *request) reportVerb() string {
	if q.moderates {
		return "Hide"
	}

	return "Report"
}
