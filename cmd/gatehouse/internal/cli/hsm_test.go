package cli

import (
	"testing"

	"gatehouse/store/keys/hsm"
)

func TestFormatHSMArgs(t *testing.T) {
	got := FormatHSMArgs(hsm.Config{Library: "/lib/p11.so", Token: "the bank's", Slot: "3", PINFile: "/etc/pin"})
	if want := ` --hsm-library /lib/p11.so --hsm-token 'the bank'\''s' --hsm-pin-file /etc/pin --hsm-slot 3`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := FormatHSMArgs(hsm.Config{}); got != "" {
		t.Errorf("without an HSM: %s", got)
	}
}
