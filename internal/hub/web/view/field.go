package view

import (
	"errors"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
)

// FieldErrors lists the mistakes in the fields of a form, in their order.
type FieldErrors []core.Issue

// FormErrors returns the errors that belong to fields, or else the message for the whole form.
func FormErrors(err error) (problem string, fields FieldErrors) {
	e := new(core.Error)
	if errors.As(err, &e) && len(e.Issues) > 0 {
		return "", e.Issues
	}

	return err.Error(), nil
}

func (f FieldErrors) Of(field string) string {
	for _, issue := range f {
		if issue.Path == field {
			return issue.Message
		}
	}

	return ""
}

// Attributes connect a field with its error, or else with its help. The first wrong field gets the focus.
func (f FieldErrors) Attributes(field, help string) templ.Attributes {
	switch {
	case f.Of(field) != "":
		return templ.Attributes{"aria-invalid": "true", "aria-describedby": field + "-error", "autofocus": f[0].Path == field}
	case help != "":
		return templ.Attributes{"aria-describedby": help}
	}

	return nil
}
