package launcher

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/gateway"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/packages"
	"github.com/mcphub/mcphub/internal/packages/images"
	"github.com/mcphub/mcphub/internal/report"
)

// useLockedImage makes a container start from the locked digest of its image. It fails with NotFound if the image is
// not locked.
func useLockedImage(e *install.Locked, s *gateway.Server) error {
	at, ok := images.In(s.Command, s.Args)
	if !ok {
		return nil
	}

	ref, err := images.Parse(s.Args[at])
	if err != nil {
		return err
	}

	digest := packages.LockedImage(e, ref)
	if digest == "" {
		return core.Errorf(core.NotFound, "its image %s is not locked", report.Clean(s.Args[at]))
	}

	s.Args[at] = ref.At(digest)

	return nil
}
