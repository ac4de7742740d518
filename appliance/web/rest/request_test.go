package rest

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOversizedUploadIsRefusedUnread(t *testing.T) {
	body := strings.NewReader("eleven byte")
	r := httptest.NewRequest("POST", "/", body)
	r.Header.Set("Content-Type", "multipart/form-data; boundary=b")
	limitBody(nil, r, 10)
	_, err := readFields(r, nil)
	assert.Equal(t, "10 bytes", ToProblem(err).Limit, "limit in the refusal")
	assert.Equal(t, 11, body.Len(), "unread bytes")
}

func TestOversizedPolicyIsRefusedWithTheLimitOfTheDocument(t *testing.T) {
	r := &request{Request: httptest.NewRequest("PUT", "/", strings.NewReader(strings.Repeat(" ", maxPolicy+1)))}
	r.Header.Set("Content-Type", "application/json")
	assert.Equal(t, "194560 bytes", ToProblem(r.readPolicyJSON(new(struct{}))).Limit, "limit in the refusal")
}
