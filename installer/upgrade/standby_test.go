package upgrade

import (
	"context"
	"errors"
	"strings"
	"testing"

	"gatehouse/installer"
)

func TestUpgradeOfAStandby(t *testing.T) {
	broken := "0.5.0"
	s := &Server{Layout: installer.Layout{Root: t.TempDir()}, Logf: t.Logf}
	s.Test = func(context.Context, string) error { return nil }
	s.Prepare = s.Test
	s.Restart = func(context.Context) error {
		if now, _ := s.Current(); now == broken {
			return errors.New("it does not start")
		}
		return nil
	}
	err := errors.Join(s.InstallRelease("0.4.0", strings.NewReader("a")), s.InstallRelease("0.5.0", strings.NewReader("b")), s.SwitchRelease("0.4.0"))
	if err != nil {
		t.Fatal(err)
	}
	runs := func(want string, failed bool, err error) {
		t.Helper()
		if now, _ := s.Current(); now != want || (err != nil) != failed {
			t.Fatalf("release %s, %v; want %s", now, err, want)
		}
	}
	runs("0.4.0", true, s.ApplyToStandby(t.Context()))
	broken = ""
	runs("0.5.0", false, s.ApplyToStandby(t.Context()))
	runs("0.4.0", false, s.RollBackStandby(t.Context()))
}
