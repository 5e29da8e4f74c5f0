package blobstore

import (
	"context"
	"net/url"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/middleware"
	"gocloud.dev/blob"
	_ "gocloud.dev/blob/s3blob" // This package registers s3://.

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/neterr"
)

// bucketTime limits the access check of a bucket.
const bucketTime = 20 * time.Second

// openS3 opens a bucket: "s3://BUCKET?region=REGION", or on an S3-compatible server
// "s3://BUCKET?endpoint=https://HOST&use_path_style=true&region=any". Credentials come from the usual places of AWS:
// environment variables, ~/.aws, or the role of the machine.
func openS3(ctx context.Context, address string) (*Store, error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.User != nil {
		return nil, core.Errorf(core.Invalid, "invalid bucket URL; expected s3://BUCKET?region=REGION").
			WithHint("set the keys in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}

	b, err := blob.OpenBucket(ctx, address)
	if err != nil {
		return nil, core.Errorf(core.Invalid, "cannot open the bucket %s", u.Host).WithHint("%s", err.Error()).WithCause(err)
	}

	// blob.OpenBucket takes no options for its S3 client, so replace the client before it sends anything.
	if client := new(s3.Client); b.As(&client) {
		*client = *s3.New(client.Options(), s3.WithAPIOptions(signWithoutEncoding), func(o *s3.Options) {
			o.HTTPClient = newBreaker(o.HTTPClient)
		})
	}

	return &Store{bucket: b, name: u.Host, stage: os.TempDir()}, nil
}

// checkAccess fails with Unavailable if the store is a bucket that does not exist, refuses the credentials, or does not answer.
func (s *Store) checkAccess(ctx context.Context) error {
	if s.name == "" {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, bucketTime)
	defer cancel()

	ok, err := s.bucket.IsAccessible(ctx)
	if ok {
		return nil
	}

	if reason, hint := neterr.Explain(err); reason != "" {
		return core.Errorf(core.Unavailable, "cannot access the bucket %s: %s", s.name, reason).WithHint("%s", hint).WithCause(err)
	}

	return core.Errorf(core.Unavailable, "cannot access the bucket %s", s.name).
		WithHint("check region, endpoint, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and that the bucket exists").WithCause(err)
}

// signWithoutEncoding sets Accept-Encoding after a request is signed. Google Cloud Storage, and some proxies in front of
// other servers, change that header before they check the signature.
func signWithoutEncoding(stack *middleware.Stack) error {
	step, ok := stack.Finalize.Get("DisableAcceptEncodingGzip")
	if !ok {
		return nil
	}

	if _, err := stack.Finalize.Remove(step.ID()); err != nil {
		return err
	}

	return stack.Finalize.Add(step, middleware.After)
}
