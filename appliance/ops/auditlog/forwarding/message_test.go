package forwarding_test

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/store/audit"
)

func parseFrame(t *testing.T, frame []byte) message {
	t.Helper()
	r := bufio.NewReader(bytes.NewReader(frame))
	b, err := readFrame(r)
	must(t, err)
	if _, err := r.ReadByte(); err != io.EOF {
		t.Fatalf("%q goes on after its length", frame)
	}
	m, err := parseMessage(b)
	must(t, err)
	return m
}

// The message format is stable, because receivers have parsing rules for it.
func TestMessageText(t *testing.T) {
	t.Parallel()
	leaf := `{"action":"auth.deny","result":"denied","ts":"2026-07-01T12:00:00.123456789Z"}`
	got := string(forwarding.Frame("node1", "nod_1", "1.2.3", "c/t/e1", 0, []byte(leaf), 7))
	want := `214 <108>1 2026-07-01T12:00:00.123456Z node1 gatehouse nod_1 auth.deny [origin software="gatehouse" swVersion="1.2.3"][meta sequenceId="7"] ` +
		leaf
	if got != want {
		t.Errorf("\n%s, want\n%s", got, want)
	}
}

// The longest action fits MSGID whole.
func TestActionsFit(t *testing.T) {
	t.Parallel()
	for _, a := range []audit.Action{audit.SubjectEraseFinalise, audit.SubjectEraseRestrict, audit.KeyCertificateRevoke} {
		if m := parseFrame(t, forwarding.Frame("h", "n", "v", "o", 0, []byte(`{"action":"`+string(a)+`"}`), 1)); m.id != string(a) {
			t.Errorf("%s became %s", a, m.id)
		}
	}
}

// A receiver with a size limit still gets valid JSON that identifies the event.
func TestLongMessageIsOutlined(t *testing.T) {
	t.Parallel()
	head := `{"action":"rules.change","log":"c/t/e1","result":"ok","seq":7,"ts":"2026-07-01T12:00:00.123456789Z","data":"`
	for size, whole := range map[int]bool{1000: true, 5000: false} {
		leaf := []byte(head + strings.Repeat("x", size) + `"}`)
		got := forwarding.FrameWithin(2048, leaf)
		m := parseFrame(t, got)
		if whole != (m.msg == string(leaf)) || len(got) > 2048+5 || m.id != "rules.change" {
			t.Errorf("%d bytes: %s", size, got)
		}
		sum := sha256.Sum256(leaf)
		want := fmt.Sprintf(`{"action":"rules.change","bytes":%d,"log":"c/t/e1","omitted":true,"result":"ok","seq":7,"sha256":"%x",`+
			`"ts":"2026-07-01T12:00:00.123456789Z"}`, len(leaf), sum)
		if !whole && m.msg != want {
			t.Errorf("%s, want %s", m.msg, want)
		}
	}
}

// sequenceId begins again at 1 after the largest (RFC 5424, 7.3.1).
func TestSequenceWraps(t *testing.T) {
	t.Parallel()
	for n, want := range map[uint32]string{1: "1", 1<<31 - 1: "2147483647", 1 << 31: "1"} {
		if m := parseFrame(t, forwarding.Frame("h", "n", "v", "o", 0, []byte("{}"), n)); m.data["meta"]["sequenceId"] != want {
			t.Errorf("message %d: %v", n, m.data)
		}
	}
}

func FuzzFrame(f *testing.F) {
	f.Add("host", "node", "1.0", []byte(`{"action":"auth.deny","result":"ok","ts":"2026-07-01T12:00:00.123456789Z"}`))
	f.Add("", "", "", []byte{})
	f.Add("ho st\n", "нода", `1"\]`, []byte("{\"action\":\"a b\\u0000\",\"result\":3}"))
	f.Add(strings.Repeat("h", 300), strings.Repeat("n", 300), strings.Repeat("]", 300), []byte("\ufeff{\xff\n}"))
	f.Fuzz(func(t *testing.T, host, node, version string, leaf []byte) {
		m := parseFrame(t, forwarding.Frame(host, node, version, "c/t/e1", 5, leaf, 1))
		require.Equal(t, 13, m.facility, "facility")
		require.Equal(t, "gatehouse", m.app, "app")
		require.Equal(t, "1", m.data["meta"]["sequenceId"], "data[meta][sequenceId]")
		if m.msg == string(leaf) {
			if !json.Valid(leaf) || !utf8.Valid(leaf) || bytes.ContainsAny(leaf, "\n\r\x00") || leaf[0] != '{' {
				t.Fatalf("%q was sent as it is", leaf)
			}
			return
		}
		var e struct {
			Damaged []byte
			Log     string
			Seq     int64
		}
		if err := json.Unmarshal([]byte(m.msg), &e); err != nil || !bytes.Equal(e.Damaged, leaf) || e.Log != "c/t/e1" || e.Seq != 5 {
			t.Fatalf("%q became %s", leaf, m.msg)
		}
	})
}
