package installer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"syscall"
)

// serviceCredential returns the user and the groups with which systemd will start the service, and the shared
// groups besides.
func (l Layout) serviceCredential(ctx context.Context, shared ...uint32) (*syscall.Credential, error) {
	uid, gid, err := l.lookupServiceIDs()
	if err != nil {
		return nil, err
	}
	as := &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid), Groups: shared}
	if l.Root != "" {
		return as, nil
	}
	own, err := (&user.User{Username: User, Gid: strconv.Itoa(gid)}).GroupIds()
	if err != nil {
		return nil, fmt.Errorf("list the groups of the user %s: %w", User, err)
	}
	granted, err := l.UnitGroups(ctx)
	if err != nil {
		return nil, err
	}
	for _, g := range append(own, granted...) {
		n, err := strconv.ParseUint(g, 10, 32)
		if err != nil {
			return nil, err
		}
		as.Groups = append(as.Groups, uint32(n))
	}
	return as, nil
}

// UnitGroups returns the IDs of the groups that drop-ins give the service, such as that of an HSM's library. A
// process that stands in for the service needs them too.
func (l Layout) UnitGroups(ctx context.Context) ([]string, error) {
	if !l.hasSystemd() {
		return nil, nil
	}
	out, err := exec.CommandContext(ctx, "systemctl", "show", "--property=SupplementaryGroups", "--value", unitName).Output()
	if err != nil {
		return nil, fmt.Errorf("ask systemd for the service's groups: %w", err)
	}
	return lookupGroups(string(out))
}

// lookupGroups returns the IDs for a list of groups' names and IDs.
func lookupGroups(list string) (ids []string, err error) {
	for name := range strings.FieldsSeq(list) {
		if _, err := strconv.ParseUint(name, 10, 32); err == nil {
			ids = append(ids, name)
			continue
		}
		g, err := user.LookupGroup(name)
		if err != nil {
			return nil, fmt.Errorf("%w: create it, or correct SupplementaryGroups= with 'systemctl edit gatehouse'", err)
		}
		ids = append(ids, g.Gid)
	}
	return ids, nil
}

// pinSteps returns the step that lets the service read an HSM's PIN file of root's. On a new server, nobody can
// give the file to the service's group beforehand, because the installation creates that group.
func (i *Installation) pinSteps() ([]Step, error) {
	path := i.path(i.PINFile)
	st, err := os.Lstat(path)
	if err != nil || !st.Mode().IsRegular() { // the node says what is wrong with it
		return nil, nil
	}
	if owner := st.Sys().(*syscall.Stat_t); owner.Uid != 0 || owner.Gid != 0 {
		return nil, nil
	}
	return []Step{{"let the user " + User + " read " + i.PINFile, func(context.Context) error {
		_, gid, err := i.lookupServiceIDs()
		if err != nil {
			return err
		}
		if err := os.Chmod(path, 0o640); err != nil { // first, because the new group marks the step as done
			return err
		}
		return os.Chown(path, 0, gid)
	}}}, nil
}
