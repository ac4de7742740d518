package s3test_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/backup/s3test"
	"gatehouse/store/testtier"
)

func TestServerStarts(t *testing.T) {
	testtier.Full(t)
	s := s3test.Start(t)
	s.CreateBucket(t, "locked", s3test.BucketOptions{LockDays: 7})
	config, err := s.Admin.GetBucketVersioning(t.Context(), "locked")
	require.NoError(t, err, "versioning of a locked bucket")
	assert.True(t, config.Enabled(), "versioning of a locked bucket: Enabled: %+v", config)
}
