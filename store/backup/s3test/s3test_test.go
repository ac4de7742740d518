package s3test_test

import (
	"testing"

	"gatehouse/store/backup/s3test"
)

func TestServerStarts(t *testing.T) {
	s := s3test.Start(t)
	s.CreateBucket(t, "locked", s3test.BucketOptions{LockDays: 7})
	if config, err := s.Admin.GetBucketVersioning(t.Context(), "locked"); err != nil || !config.Enabled() {
		t.Errorf("versioning of a locked bucket: %+v, %v", config, err)
	}
}
