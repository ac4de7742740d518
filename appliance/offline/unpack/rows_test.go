package unpack

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"gatehouse/store/command"
	"gatehouse/store/state/table"
	"gatehouse/store/tenantfile"
)

func TestEveryFieldOfBytesIsDeclared(t *testing.T) {
	seen := map[protoreflect.FullName]bool{}
	var check func(protoreflect.FullName)
	check = func(name protoreflect.FullName) {
		if seen[name] {
			return
		}
		seen[name] = true

		message, err := protoregistry.GlobalTypes.FindMessageByName(name)
		require.NoError(t, err)
		fields := message.Descriptor().Fields()
		for i := range fields.Len() {
			field := fields.Get(i)
			if field.IsMap() {
				field = field.MapValue()
			}
			switch field.Kind() {
			case protoreflect.MessageKind:
				check(field.Message().FullName())
			case protoreflect.BytesKind:
				declared := declareField(&record{}, message.New().Interface(), string(field.Name()))
				assert.NotEqual(t, undeclared, declared.treatment, "say in declareField what becomes of %s", field.FullName())
			}
		}
	}

	for _, rule := range table.ExportRules() {
		if message := rule.NewMessage(); message != nil {
			check(proto.MessageName(message))
		}
	}
	assert.True(t, seen[proto.MessageName(&command.ImportEntry{})], "whether nested messages were checked")
}

// unpackRows writes rows of different tables that need no key, and returns the folder.
func unpackRows(t *testing.T, rows ...tenantfile.Row) (string, Result) {
	manifest := &tenantfile.Manifest{Release: "9.0.0", Logs: []tenantfile.Log{{Name: "ten_a", Origin: "clu_a/ten_a"}}}
	for _, row := range rows {
		manifest.Tables = append(manifest.Tables, tenantfile.Table{Name: row.Table, Rows: 1})
	}

	dir := t.TempDir()
	index, err := newIndex(dir)
	require.NoError(t, err)
	defer index.close()
	out, err := newOutput(dir)
	require.NoError(t, err)

	u := &unpacker{manifest: manifest, rules: table.ExportRules(), index: index, out: out}
	require.NoError(t, u.reportTables())
	for _, row := range rows {
		require.NoError(t, u.addRow(row))
	}
	require.NoError(t, out.close())
	return dir, u.Result
}

func newRow(t *testing.T, table, key string, message proto.Message) tenantfile.Row {
	value, err := proto.Marshal(message)
	require.NoError(t, err)
	return tenantfile.Row{Table: table, Key: []byte(key), Value: value}
}

func readFile(t *testing.T, dir, name string) string {
	content, err := os.ReadFile(filepath.Join(dir, name))
	require.NoError(t, err)
	return string(content)
}

func TestTablesThatAreLeftOutAreNamed(t *testing.T) {
	dir, result := unpackRows(t, tenantfile.Row{Table: "jobs"}, tenantfile.Row{Table: "voices"})

	assert.Equal(t, 1, result.Unreadable, "number of unknown tables")
	assert.Regexp(t, `release 9.0.0 or later.*rows/voices`, readFile(t, dir, UnreadableFile))
	assert.JSONEq(t, `{"table": "jobs", "rows": 1, "reason": "a queue of the cluster's work"}`, readFile(t, dir, omittedFile))
}

func TestUnfinishedErasureLeavesNoFinding(t *testing.T) {
	dir, _ := unpackRows(t,
		newRow(t, "subjects", "ten_a\x00sub_1", &command.Subject{Id: "sub_1", ErasedNs: 1}),
		newRow(t, "findings", "ten_a\x00sub_1\x00ses_1", &command.Finding{Session: "ses_1", State: "confirmed"}))

	assert.FileExists(t, filepath.Join(dir, "subjects/sub_1/subject.json"))
	assert.NoDirExists(t, filepath.Join(dir, "subjects/sub_1/ses_1"))
}

func TestCosignaturesAreBesideTheirLog(t *testing.T) {
	dir, _ := unpackRows(t, newRow(t, "cosignatures", "ten_a\x00\x00\x07", &command.Cosignature{Size: 7, Witness: "auditor"}))

	assert.JSONEq(t, `{"size": 7, "witness": "auditor"}`, readFile(t, dir, "audit/clu_a-ten_a/cosignatures.jsonl"))
}
