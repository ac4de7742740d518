package backup

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Signing a URL shows the host and the region of a request without sending it.
func TestAmazonHostIsKept(t *testing.T) {
	for _, c := range []struct{ host, region, wantHost, wantRegion string }{
		{"s3.eu-central-1.amazonaws.com", "", "s3.eu-central-1.amazonaws.com", "eu-central-1"},
		{"s3.eu-central-1.amazonaws.com", "eu-central-1", "s3.eu-central-1.amazonaws.com", "eu-central-1"},
		{"s3.dualstack.ap-south-1.amazonaws.com", "", "s3.dualstack.ap-south-1.amazonaws.com", "ap-south-1"},
		{"bucket.vpce-1a.s3.eu-west-1.vpce.amazonaws.com", "", "bucket.vpce-1a.s3.eu-west-1.vpce.amazonaws.com", "eu-west-1"},
		{"s3.amazonaws.com", "eu-west-1", "s3.eu-west-1.amazonaws.com", "eu-west-1"},
		{"s3.bank.example:9000", "", "s3.bank.example:9000", "us-east-1"},
	} {
		b, err := openBucket(c.host, c.region, "bank", "", nil, Credentials{Key: "key", Secret: "secret"}, tlsConfig(nil, false))
		if err != nil {
			t.Fatal(err)
		}
		u, err := b.store.PresignedGetObject(t.Context(), "bank", "piece", time.Minute, nil)
		require.NoError(t, err, "%+v", c)
		assert.Equal(t, c.wantHost, u.Host, "%+v: Host", c)
		assert.Contains(t, u.Query().Get("X-Amz-Credential"), "/"+c.wantRegion+"/", "%+v", c)
	}
}
