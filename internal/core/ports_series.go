package core

import (
	"context"
	"time"
)

// Point has the figures of one day about one subject.
type Point struct {
	Subject string    // Subject is usually the ID of a server.
	Label   string    // Label tells apart the points of one subject and day, such as "tool:query". It may be empty.
	Day     time.Time // Day is a midnight in UTC.
	Values  []int64   // The series defines what each position of Values means. New figures are appended.
}

const (
	MaxPointValues  = 64
	MaxPointLabel   = 200 // MaxPointLabel is in bytes.
	MaxReadSubjects = 100
)

// TimeSeries stores daily figures. The name of a series consists of lowercase letters.
//
// Writers keep a day in SQL until it is stored here, and readers do without these figures after an error. So a store that is
// gone loses nothing, and makes no request fail.
type TimeSeries interface {
	// PutPoints stores points, and replaces those with the same subject, label, and day. So it is safe to repeat. It fails with
	// Invalid for a point without values or beyond the limits.
	PutPoints(ctx context.Context, series string, points []Point) error

	// Points returns the points of at most MaxReadSubjects subjects from one day to another, both included. They are sorted by
	// subject, day, and label.
	Points(ctx context.Context, series string, subjects []string, from, to time.Time) ([]Point, error)

	// DeletePoints deletes the points of a series that are older than a day.
	DeletePoints(ctx context.Context, series string, before time.Time) error
}

// DayOf returns the midnight in UTC with which the day of a time begins.
func DayOf(t time.Time) time.Time { return t.UTC().Truncate(24 * time.Hour) }
