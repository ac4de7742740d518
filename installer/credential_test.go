package installer_test

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
)

func TestUnitGroupsAreNamesOrNumbers(t *testing.T) {
	ids, err := installer.LookupGroups("root 4242\n")
	require.NoError(t, err)
	assert.Equal(t, []string{"0", "4242"}, ids, "ids")
	if _, err := installer.LookupGroups("no-such-group"); err == nil || !strings.Contains(err.Error(), "no-such-group") {
		t.Errorf("an unknown group: %v", err)
	}
}

func TestServiceCanReadRootsPINFile(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can create a file of root's")
	}
	i := image(t)
	i.PINFile = "/etc/gatehouse/hsm-pin"
	save(t, i.Root, "etc/passwd", "gatehouse:x:990:991::/:/usr/sbin/nologin\n")
	save(t, i.Root, i.PINFile, "1234\n")
	if err := install(t.Context(), i); err != nil {
		t.Fatal(err)
	}
	st, err := os.Stat(i.Root + i.PINFile)
	if err != nil {
		t.Fatal(err)
	}
	if owner := st.Sys().(*syscall.Stat_t); owner.Uid != 0 || owner.Gid != 991 || st.Mode().Perm() != 0o640 {
		t.Errorf("the file belongs to %d:%d, with mode %v", owner.Uid, owner.Gid, st.Mode())
	}
	if again, err := i.Steps(); len(again) > 0 || err != nil {
		t.Errorf("a second installation: %v, %v", again, err)
	}
}
