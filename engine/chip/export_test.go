package chip

// The parsers of signed content are out of a fuzzer's reach through Verify.
var (
	ParsePortrait       = parsePortrait
	ParseMRZ            = parseMRZ
	ParseFullName       = parseFullName
	ParseSecurityObject = parseSecurityObject
	CheckResponse       = checkResponse
	CheckISO9796        = checkISO9796
	ReadListEntries     = (*MasterList).readEntries
)
