package term

import (
	"context"
	"os"

	"charm.land/huh/v2"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Pick lets the user select options, which are all selected at first. Without a terminal it returns all. It fails with
// context.Canceled if the user cancels.
func (t *IO) Pick(ctx context.Context, question string, options []string) ([]bool, error) {
	taken := make([]bool, len(options))
	if f, ok := t.In.(*os.File); !ok || !isTTY(f) {
		for i := range taken {
			taken[i] = true
		}

		return taken, nil
	}

	var list []huh.Option[int]
	for i, s := range options {
		list = append(list, huh.NewOption(progress.Clean(s), i).Selected(true))
	}

	var got []int

	form := huh.NewForm(huh.NewGroup(huh.NewMultiSelect[int]().Title(question).
		Description("Press x or Space to select, Enter to continue").Options(list...).Height(min(len(list), 15) + 2).Value(&got))).WithInput(t.In).WithOutput(t.Err)
	if err := form.RunWithContext(ctx); err != nil {
		if err == huh.ErrUserAborted {
			return nil, context.Canceled
		}

		return nil, err
	}

	for _, i := range got {
		taken[i] = true
	}

	return taken, nil
}
