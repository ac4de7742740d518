package screening

import (
	"fmt"

	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// ResealRecord returns the hit and the note of a screening record, sealed for another subject's session. It lets the
// alerts of a detached session outlive it.
func ResealRecord(r *command.ScreeningRecord, from, to *keys.Subject, session string) (*command.ScreeningRecord, error) {
	out := &command.ScreeningRecord{}
	for _, f := range []struct {
		sealed   []byte
		into     *[]byte
		was, now keys.FieldLocation
	}{{r.Hit, &out.Hit, recordPlace(r.Session, r), recordPlace(session, r)}, {r.Note, &out.Note, notePlace(r.Session), notePlace(session)}} {
		if len(f.sealed) == 0 {
			continue
		}
		plain, err := from.Open(f.was, f.sealed)
		if err == nil {
			*f.into, err = to.Seal(f.now, plain)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot move the screening history of session %s: %w", r.Session, err)
		}
	}
	return out, nil
}
