// Package problem defines the errors that the API returns as problem documents (RFC 9457): a closed list of
// kinds, each with a status and a title.
//
// A problem must never contain personal data or another tenant's data, and a key only in Secret.
package problem

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/engine/picture/format"
)

// Kind is a class of problem. It is the last part of the problem's type.
type Kind string

const (
	Malformed       Kind = "malformed"
	UnknownMember   Kind = "unknown-member"
	BadValue        Kind = "bad-value"
	BadDocument     Kind = "bad-document"
	BadMediaType    Kind = "media-type"
	NotAPicture     Kind = "not-a-picture"
	NotASpecimen    Kind = "not-a-specimen"
	NotAChip        Kind = "not-a-chip"
	NotAList        Kind = "not-a-list"
	NotAnExport     Kind = "not-an-export"
	NotAPack        Kind = "not-a-pack"
	NotACertificate Kind = "not-a-certificate"
	TooLarge        Kind = "too-large"
	TooSlow         Kind = "too-slow"
	DigestMismatch  Kind = "digest-mismatch"
	Unauthorized    Kind = "unauthorized"
	Forbidden       Kind = "forbidden"
	NotFound        Kind = "not-found"
	NotDecided      Kind = "not-decided"
	NoRoute         Kind = "no-such-route"
	NoMethod        Kind = "no-such-method"
	Exists          Kind = "exists"
	ImportClosed    Kind = "import-closed"
	SessionClosed   Kind = "session-closed"
	SessionExpired  Kind = "session-expired"
	TicketInvalid   Kind = "ticket-invalid"
	EvidenceMissing Kind = "evidence-missing"
	TriesUsedUp     Kind = "tries-used-up"
	NoFaceOnFile    Kind = "no-face-on-file"
	TooManyAttempts Kind = "too-many-attempts"
	SubjectErased   Kind = "subject-erased"
	KeyReused       Kind = "idempotency-key-reused"
	Changed         Kind = "changed"
	SetUpAlready    Kind = "set-up-already"
	WrongCode       Kind = "wrong-setup-code"
	WrongSecret     Kind = "wrong-secret"
	LastOne         Kind = "last-one"
	SignedOut       Kind = "signed-out"
	WrongSignIn     Kind = "sign-in-failed"
	ConfirmFirst    Kind = "confirm-first"
	ProviderFailed  Kind = "provider-failed"
	TooMany         Kind = "too-many-requests"
	Overloaded      Kind = "overloaded"
	OverQuota       Kind = "over-quota"
	TenantSuspended Kind = "tenant-suspended"
	TenantInUse     Kind = "tenant-in-use"
	TenantLocked    Kind = "tenant-locked"
	Sealed          Kind = "sealed"
	NotSealed       Kind = "not-sealed"
	DiskFull        Kind = "disk-full"
	Unavailable     Kind = "unavailable"
	GalleryLoading  Kind = "gallery-loading"
	NoGraph         Kind = "no-graph"
	Busy            Kind = "busy"
	ClusterState    Kind = "cluster-state"
	NoCase          Kind = "no-case-waiting"
	CaseClaimed     Kind = "case-claimed"
	NotClaimed      Kind = "case-not-claimed"
	CaseClosed      Kind = "case-closed"
	SecondPerson    Kind = "second-person"
	AwaitsApproval  Kind = "awaits-approval"
	NotLive         Kind = "not-live"
	NotScreened     Kind = "not-screened"
	OnHold          Kind = "on-hold"
	NoProposal      Kind = "no-proposal"
	ProposalPending Kind = "proposal-pending"
	Damaged         Kind = "damaged"
	Internal        Kind = "internal"
)

var kinds = map[Kind]struct {
	status int
	title  string
	next   string
}{
	Malformed:     {400, "The request cannot be read", "correct the request; /v1/openapi.yaml describes it"},
	UnknownMember: {400, "The request has an unknown part", "leave it out; /v1/openapi.yaml lists the known parts"},
	BadValue:      {400, "A value is not allowed", "correct the value; /v1/openapi.yaml describes it"},
	BadDocument:   {422, "The document has mistakes", "correct them; what counted before still does"},
	BadMediaType:  {415, "The media type is not supported", "send one of the types listed in /v1/openapi.yaml"},
	NotAPicture:   {422, "The picture cannot be used", "send a complete " + format.Names() + " picture"},
	NotASpecimen: {422, "A test tenant does not accept the picture",
		"send a picture made by 'gatehouse specimen test'; for real pictures use a credential of a real tenant"},
	NotAChip: {422, "The chip data cannot be used", "send EF.SOD, DG1, DG2 and any other data groups in one request, each exactly as it was read"},
	NotAList: {422, "The file cannot be used as a screening list",
		"send all files of the list as they were published, or a CSV file as /v1/openapi.yaml describes it"},
	NotAnExport:     {422, "The export cannot be imported", "check the file with 'gatehouse tenant inspect'"},
	NotAPack:        {422, "The model pack cannot be used", "send a pack file made by 'gatehouse models build' and calibrated by 'gatehouse models eval'"},
	NotACertificate: {422, "The file cannot be used for the trust store", "send a master list, a certificate or a CRL as it was published"},
	TooLarge:        {413, "The request is too large", "send a smaller request"},
	TooSlow:         {408, "The request did not arrive in time", "send it again over a faster connection"},
	DigestMismatch:  {422, "The body does not match the digest", "send the body again"},
	Unauthorized:    {401, "A credential is required", "send 'Authorization: Bearer gh_…' or a registered client certificate"},
	Forbidden:       {403, "The credential's roles do not allow this", "use a credential with one of the required roles, or ask your administrator"},
	NotFound:        {404, "Not found", "check the id"},
	NotDecided:      {404, "The session is not decided yet", "wait for the decision: GET /v1/sessions/{session}?wait=30s"},
	NoRoute:         {404, "The route does not exist", "see /v1/openapi.yaml"},
	NoMethod:        {405, "The route does not support this method", "see /v1/openapi.yaml"},
	Exists:          {409, "It already exists", "use the existing one"},
	ImportClosed:    {409, "The import does not accept this now", "'gatehouse customers imports' shows its state"},
	SessionClosed:   {409, "The session no longer accepts this", "read the session: its state says what it waits for"},
	SessionExpired:  {409, "The session has expired", "start a new session"},
	TicketInvalid:   {401, "The capture link or its token is not valid", "ask the bank for a new link"},
	EvidenceMissing: {409, "Evidence is missing", "upload the missing evidence and submit again"},
	TriesUsedUp:     {409, "No attempts are left for this evidence", "start a new session"},
	NoFaceOnFile:    {409, "The customer cannot be re-authenticated", "verify the customer with a session of the kind identity"},
	TooManyAttempts: {409, "The customer has no attempts at re-authentication left",
		"let the customer try at the counter, or have a reviewer decide their case or unlock them ('gatehouse subject unlock')"},
	SubjectErased:   {410, "The person was erased", "the data cannot be recovered; only the audit log and any blocklist entry remain"},
	KeyReused:       {422, "The idempotency key was used for another request", "use a new key for a new request"},
	Changed:         {412, "This has changed since you opened it", "look at what is new, and send it again if it still applies"},
	SetUpAlready:    {409, "The cluster is already set up", "use an administrator's credential"},
	WrongCode:       {401, "The setup code is wrong", "copy it from the output of the node's start"},
	WrongSecret:     {422, "The secret does not unseal the node", "try again, or unseal the node in another way"},
	LastOne:         {409, "The last one cannot be removed", "add another one first"},
	SignedOut:       {401, "You are not signed in", "sign in"},
	WrongSignIn:     {401, "The sign-in failed", "check the name and the password, and enter the code that the authenticator shows now: each code works once"},
	ConfirmFirst:    {403, "Confirm that it is you", "enter a code or use a passkey, and try again"},
	ProviderFailed:  {502, "The identity provider did not sign you in", "try again, or tell your administrator"},
	TooMany:         {429, "Too many requests", "retry after the time in Retry-After"},
	Overloaded:      {429, "The node is overloaded", "retry after the time in Retry-After"},
	OverQuota:       {429, "The organisation's quota is used up", "retry after the time in Retry-After, or ask who runs the cluster for a larger quota"},
	TenantSuspended: {403, "The organisation is suspended", "ask who runs the cluster to resume it; erasure, legal holds and the audit log still work"},
	TenantInUse:     {409, "The tenant is still needed", "'gatehouse tenant list' shows its status"},
	TenantLocked:    {503, "The organisation's data is locked", "ask who runs the cluster to restore the key; 'gatehouse tenant keys' shows the cause"},
	Sealed:          {503, "The node is sealed", "run 'gatehouse unseal' with --file, --hsm, --passphrase-file FILE or --share-file FILE"},
	NotSealed:       {409, "The node is not sealed", "to unseal another node, name it with --server"},
	DiskFull:        {507, "The disk is full", "free some space or enlarge the disk; stored data can still be read"},
	Unavailable:     {503, "The cluster cannot answer now", "repeat the request with the same idempotency key"},
	GalleryLoading:  {503, "The face gallery is being loaded", "retry after the time in Retry-After; /readyz shows the progress"},
	NoGraph:         {409, "The face gallery has no graph", "build the HNSW index with 'gatehouse gallery rebuild --graph', or search with the exact engine"},
	Busy:            {409, "Another task of this kind is still in progress", "wait until it has finished"},
	ClusterState:    {409, "The cluster's current state does not allow this", "'gatehouse cluster status' shows the state"},
	NoCase:          {404, "No case is waiting", "ask again later; GET /v1/cases shows the queue"},
	CaseClaimed:     {409, "The case is claimed", "take another case, or wait until it is released"},
	NotClaimed:      {409, "The case is not claimed by you", "claim the case first, and again every few minutes while you work on it"},
	CaseClosed:      {409, "The case does not accept this now", "read the case: its state says what it waits for"},
	SecondPerson:    {409, "A second person must decide", "leave the case to another person"},
	AwaitsApproval:  {409, "It awaits a second person", "'gatehouse approvals list' shows what waits"},
	NotLive:         {409, "A condition for going live is open", "run 'gatehouse ready', and take its steps"},
	NotScreened:     {409, "The customer was not screened", "enter the name, date of birth and document number in the case, then decide it"},
	OnHold:          {409, "A legal hold forbids it", "lift the hold first; 'gatehouse hold list' shows all"},
	NoProposal:      {409, "There is no such proposal", "look at the current proposal with 'gatehouse retention show'"},
	ProposalPending: {409, "A change of the retention periods is pending", "wait until it takes effect, or withdraw it"},
	Damaged:         {500, "The stored data is damaged", "run 'gatehouse data check' and restore from a backup"},
	Internal:        {500, "Internal error", "search the node's log for the request id"},
}

// Kinds returns all kinds.
func Kinds() []Kind {
	all := make([]Kind, 0, len(kinds))
	for k := range kinds {
		all = append(all, k)
	}
	return all
}

// Problem is an error that is shown to the caller.
type Problem struct {
	Kind   Kind
	Detail string
	Field  string
	Limit  string
	Next   string // overrides the kind's default advice
	// Heading replaces the kind's title in the console, where that would mislead. The API's titles are fixed.
	Heading string
	After   time.Duration // Retry-After
	// Mistakes lists the errors in a submitted document, with their positions.
	Mistakes strictyaml.Mistakes
	// Proposal is the id of what awaits approval, and Secret is the key or link that starts to work with that.
	Proposal, Secret string
	Cause            error // logged, but never shown to the caller
}

// New returns a problem of the given kind.
func New(k Kind, format string, args ...any) *Problem {
	return &Problem{Kind: k, Detail: fmt.Sprintf(format, args...)}
}

// InvalidDocument converts strictyaml.Mistakes to a BadDocument problem. Other errors are returned unchanged.
func InvalidDocument(what string, err error) error {
	var all strictyaml.Mistakes
	if !errors.As(err, &all) {
		return err
	}
	p := New(BadDocument, "the %s cannot be activated: %v", what, all)
	p.Mistakes = all
	return p
}

// Awaiting returns the answer to an act that was only proposed. It is an error, so that no program takes the act for done.
func Awaiting(proposal string) *Problem {
	p := New(AwaitsApproval, "nothing has changed yet: a second person must approve the proposal %s", proposal)
	p.Proposal = proposal
	return p.WithAdvice("ask a colleague to run 'gatehouse approvals approve " + proposal + "', or to open Approvals in the console")
}

// AsAwaiting returns the problem in err if it says that an act was only proposed, or else nil.
func AsAwaiting(err error) *Problem {
	var p *Problem
	if errors.As(err, &p) && p.Kind == AwaitsApproval {
		return p
	}
	return nil
}

// WithSecret adds to a proposal the key or link that it creates, because nobody can show that later. It returns err.
func WithSecret(err error, secret string) error {
	if p := AsAwaiting(err); p != nil {
		p.Secret = secret
	}
	return err
}

// WithField sets the request field that is at fault.
func (p *Problem) WithField(field string) *Problem { p.Field = field; return p }

// WithLimit sets the limit that was exceeded.
func (p *Problem) WithLimit(limit string) *Problem { p.Limit = limit; return p }

// WithAdvice overrides the kind's default advice.
func (p *Problem) WithAdvice(next string) *Problem { p.Next = next; return p }

// WithCause sets the underlying error, for the log.
func (p *Problem) WithCause(err error) *Problem { p.Cause = err; return p }

func (p *Problem) Error() string {
	if p.Cause != nil {
		return fmt.Sprintf("%s: %s: %v", p.Kind, p.Detail, p.Cause)
	}
	return fmt.Sprintf("%s: %s", p.Kind, p.Detail)
}

func (p *Problem) Unwrap() error { return p.Cause }

// Is compares kinds, for errors.Is with New(kind, "").
func (p *Problem) Is(target error) bool {
	t, ok := target.(*Problem)
	return ok && t.Kind == p.Kind
}

// Status returns the kind's HTTP status.
func (k Kind) Status() int { return kinds[k].status }

// Title returns a one-sentence summary of the kind.
func (k Kind) Title() string { return kinds[k].title }

// Advice returns what the caller should do next.
func (p *Problem) Advice() string {
	if p.Next != "" {
		return p.Next
	}
	return kinds[p.Kind].next
}

// WithHeading sets the title that the console shows.
func (p *Problem) WithHeading(heading string) *Problem { p.Heading = heading; return p }

// wireProblem is the encoding of a problem between nodes.
type wireProblem struct {
	Kind   Kind   `json:"kind"`
	Detail string `json:"detail"`
}

// WriteToPeer writes err as the response to another node's request. An error that is not a Problem is sent as
// Unavailable.
func WriteToPeer(w http.ResponseWriter, err error) {
	p := New(Unavailable, "%v", err)
	errors.As(err, &p)
	w.WriteHeader(p.Kind.Status())
	_ = json.NewEncoder(w).Encode(wireProblem{p.Kind, p.Detail}) // fails only if the peer has gone
}

// ParseFromPeer returns the problem in another node's response, or nil if there is none. A kind from a newer
// release becomes Unavailable.
func ParseFromPeer(answer []byte) *Problem {
	var t wireProblem
	if err := json.Unmarshal(answer, &t); err != nil || t.Kind == "" {
		return nil
	}
	if _, known := kinds[t.Kind]; !known {
		t.Kind = Unavailable
	}
	return New(t.Kind, "%s", t.Detail)
}
