package server_test

import (
	"strings"
	"testing"

	"gatehouse/appliance/access"
)

// Erasing a customer also erases the session that was approved as theirs, and no other.
func TestSameOnFileIsLinked(t *testing.T) {
	_, home := tenant(t)
	officer := home.Key(t, access.Compliance)
	sessions := doubtful(t, home, 2)
	var result struct {
		Likeness struct {
			Subjects struct{ Candidates []struct{ Subject string } }
		}
	}
	officer.Do(t, "GET", "/v1/sessions/"+sessions[0]+"/result", nil, "Purpose: review").Want(t, 200).JSON(t, &result)
	for i, reason := range []string{"same_on_file", "other_on_file"} {
		of := "cas_" + strings.TrimPrefix(sessions[i], "ses_")
		step(t, officer, of, "claim", nil).Want(t, 200)
		step(t, officer, of, "decision", map[string]string{"outcome": "approved", "reason": reason}).Want(t, 200)
	}
	officer.Do(t, "DELETE", "/v1/subjects/"+result.Likeness.Subjects.Candidates[0].Subject+"?reason=subject_request", nil).Want(t, 200)
	for i, want := range []int{410, 200} {
		officer.Do(t, "GET", "/v1/sessions/"+sessions[i]+"/result", nil, "Purpose: review").Want(t, want)
	}
}
