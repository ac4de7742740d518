package console

import (
	"fmt"
	"path"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestWithRectified(t *testing.T) {
	t.Parallel()
	row := &command.Session{Id: "ses_a", Evidence: []*command.Evidence{
		{Id: "evd_front", Slot: state.SlotFront}, {Id: "evd_back", Slot: state.SlotBack}, {Id: "evd_selfie", Slot: state.SlotSelfie}}}
	for name, c := range map[string]struct {
		outlines records.Outlines
		failed   string
		want     []string
	}{
		"an earlier release": {nil, "", []string{"1 document_front", "2 selfie", "3 document_back"}},
		"a replaced picture": {records.Outlines{"evd_earlier": {{}}}, "", []string{"1 document_front", "2 selfie", "3 document_back"}},
		"both sides": {records.Outlines{"evd_front": {{}}, "evd_back": {{}}}, "",
			[]string{"1 document_front-rectified", "2 selfie", "3 document_back-rectified", "4 document_front", "5 document_back"}},
		"several documents": {records.Outlines{"evd_front": {{}}}, ruleset.Single,
			[]string{"1 document_front", "2 selfie", "3 document_back", "4 document_front-rectified"}},
	} {
		s := &session.Session{Session: row, Decision: &records.Decision{Signals: []engine.Signal{{Name: c.failed, Status: engine.Failed}}}}
		var got []string
		for _, p := range (&resultDetail{Outlines: c.outlines}).withRectified(pictureViews(row, "review", 1), s, "review") {
			got = append(got, fmt.Sprint(p.Number, " ", path.Base(p.Path[:len(p.Path)-len("?purpose=review")])))
		}
		assert.Equal(t, c.want, got, name)
	}
}
