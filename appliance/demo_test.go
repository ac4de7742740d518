package appliance_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/offline"
	"gatehouse/store/testtier"
)

func TestDemoIsOnlyForDemos(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	refused := func(c appliance.Config, want string) {
		t.Helper()
		n, err := appliance.New(c)
		require.NoError(t, err)
		if err = n.Open(t.Context()); err == nil {
			err = n.Close()
		}
		assert.ErrorContains(t, err, want, "want %q", want)
	}
	demo := startWithBackup(t, appliancetest.Config(func(c *appliance.Config) { c.Demo = true }))
	demo.backUpNow(t)
	link := demo.DemoLink()

	// These are checked without opening a node, so that a broken guard listens nowhere.
	for name, change := range map[string]func(*appliance.Config){
		"all addresses": func(c *appliance.Config) { c.Listen = ":0" },
		"0.0.0.0":       func(c *appliance.Config) { c.Listen = "0.0.0.0:0" },
		"a host name":   func(c *appliance.Config) { c.Listen = "localhost:0" },
		"the console":   func(c *appliance.Config) { c.Console = "[::]:0" },
		"a peer":        func(c *appliance.Config) { c.Peer = "127.0.0.1:1" },
	} {
		c := demo.Configuration()
		c.Data = filepath.Join(t.TempDir(), "new")
		change(&c)
		if err := c.CheckDemo(); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	c := demo.Configuration()
	c.Data, c.Listen = filepath.Join(t.TempDir(), "new"), "localhost:0"
	refused(c, "only on a loopback address")
	if _, err := os.Stat(c.Data); err == nil {
		t.Error("the refused demo left a directory")
	}

	demo.Restart(t, func() {
		c := demo.Configuration()
		c.Demo = false
		refused(c, "was created as a demo")
		c.Demo, c.Data = true, filepath.Join(t.TempDir(), "restored")
		_, err := offline.Restore(t.Context(), offline.RestoreOptions{Source: demo.source, Data: c.Data, Copy: true}, time.Now())
		require.NoError(t, err)
		refused(c, "was not created as a demo")
	})
	_, secret, _ := strings.Cut(link, "secret=")
	assert.NotEmpty(t, secret, "secret: %s", link)
	assert.NotContains(t, demo.DemoLink(), secret)

	ordinary := appliancetest.Start(t)
	if link := ordinary.DemoLink(); link != "" {
		t.Errorf("an ordinary node has the link %s", link)
	}
	ordinary.Restart(t, func() {
		c := ordinary.Configuration()
		c.Demo = true
		refused(c, "was not created as a demo")
		mark := func(demo bool) {
			f, err := datadir.ReadNode(c.Data)
			if err == nil {
				f.Demo = demo
				err = f.Write(c.Data)
			}
			require.NoError(t, err)
		}
		mark(true)
		refused(c, "was not created as a demo")
		mark(false)
	})
}
