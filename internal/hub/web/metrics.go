package web

import (
	"net/http"

	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// loadHealthAndMetrics reads what belongs to the server, so the page of each version shows the same.
func (s *ServerPages) loadHealthAndMetrics(r *http.Request, v *serverView) (err error) {
	ctx := r.Context()

	if s.Health != nil {
		v.Activity, err = s.Health.Activity(r, v.Server)
		if err != nil {
			return err
		}
	}

	if _, v.Quality, err = s.Registry.Quality(ctx, v.Server.ID); err != nil {
		return err
	}

	days, err := s.Registry.Statistics.InstallsByDay(ctx, v.Server.ID, view.ChartDays)
	if err != nil {
		return err
	}

	v.Installs = view.NewChart(days, view.ChartDays, s.Now())
	v.Usage = s.Usage.Metrics(ctx, v.Server, view.ChartDays)
	v.Downloads, err = s.Registry.Statistics.Downloads(ctx, v.Server.ID, view.ChartDays)

	return err
}
