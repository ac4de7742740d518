package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// stateFloors lists the packages of store/state from the bottom up. Each may import only those on lower floors, so the rooms
// of one floor do not know each other.
var stateFloors = [][]string{
	{"table"},
	{"internal/db"},
	{"internal/rule"},
	{"eventlog"},
	{"hsmlogin", "outbox", "roster", "tally", "tiered"},
	{"."},
	{"restore", "rollback", "transfer", "statetest"},
}

// roomTables lists the tables, and the keys in table.Meta, that belong to a room.
var roomTables = map[string][]string{
	"eventlog": {"Heads", "Leaves", "Hashes", "Cosignatures"},
	"hsmlogin": {"MetaHSMLogins"},
	"outbox":   {"Webhooks", "Outbox", "AbandonedEvents", "Backlogs"},
	"roster":   {"Members", "Invitations", "MetaRing", "MetaAuthority", "MetaAPIAuthority", "MetaSealPolicy"},
	"tally":    {"Statistics"},
	"tiered":   {"Tiered", "TierDeletions", "MetaTier", "MetaTierReport"},
}

// stateRoom returns a folder's path relative to store/state, and whether it lies there.
func stateRoom(dir string) (string, bool) {
	rest, found := strings.CutPrefix(dir+"/", "store/state/")
	return path.Clean(rest), found
}

func floorOf(room string) int {
	return slices.IndexFunc(stateFloors, func(rooms []string) bool { return slices.Contains(rooms, room) })
}

func TestRoomsOfTheStateImportDownwards(t *testing.T) {
	t.Chdir(root)
	for _, p := range packages(t) {
		dir, _ := local(p.ImportPath)
		from, isRoom := stateRoom(dir)
		if !isRoom {
			continue
		}
		if floorOf(from) < 0 {
			t.Errorf("%s is on no floor: add it to stateFloors", dir)
		}

		for _, imported := range p.Imports {
			target, _ := local(imported)
			if to, isRoom := stateRoom(target); isRoom && floorOf(to) >= floorOf(from) {
				t.Errorf("%s must not import %s", dir, target)
			}
		}
	}
}

// Code that crosses all tables, such as the purge of a tenant, names none of them, and so passes.
func TestOnlyItsRoomWritesATable(t *testing.T) {
	t.Chdir(root)
	for file, source := range handWritten(t, ".go") {
		room, isRoom := stateRoom(path.Dir(file))
		if !isRoom || room == "restore" || strings.HasSuffix(file, "_test.go") { // a restore copies rows as they are
			continue
		}

		for _, name := range writtenTables(t, file, source) {
			for owner, names := range roomTables {
				if owner != room && slices.Contains(names, name) {
					t.Errorf("%s writes table.%s: add a function to package %s, and call that", file, name, owner)
				}
			}
		}
	}
}

// writtenTables returns the names of package table that a file passes to Put, Store or Del.
func writtenTables(t *testing.T, file, source string) (names []string) {
	t.Helper()
	parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
	require.NoError(t, err)

	for node := range ast.Preorder(parsed) {
		call, isCall := node.(*ast.CallExpr)
		if !isCall {
			continue
		}
		if _, method := splitSelector(call.Fun); !slices.Contains([]string{"Put", "Store", "Del"}, method) {
			continue
		}
		for _, argument := range call.Args {
			if pkg, name := splitSelector(argument); pkg == "table" {
				names = append(names, name)
			}
		}
	}
	return names
}

// splitSelector returns the two names of an expression such as a.b. Each is empty if the expression has no such name.
func splitSelector(e ast.Expr) (left, right string) {
	selector, isSelector := e.(*ast.SelectorExpr)
	if !isSelector {
		return "", ""
	}
	if name, isName := selector.X.(*ast.Ident); isName {
		left = name.Name
	}
	return left, selector.Sel.Name
}

// The offline packages need a View's rows and an Edit. Everybody else reads through the View's methods, and writes by commands.
func TestOnlyTheStateTouchesItsRows(t *testing.T) {
	t.Chdir(root)
	rawAccess := regexp.MustCompile(`\.(Get|Scan|ScanReverse|LastKey|GetNearby)\(table\.[A-Z]|\.NewEdit\(`)
	for file, source := range handWritten(t, ".go") {
		if _, isRoom := stateRoom(path.Dir(file)); !isRoom && rawAccess.MatchString(source) {
			t.Errorf("%s touches the state's rows: add a method to state.View, or a command", file)
		}
	}
}
