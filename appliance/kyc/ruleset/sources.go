package ruleset

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
)

// MandatorySource returns the source of the mandatory rules.
func MandatorySource() []byte { return bytes.Clone(mandatoryData) }

// SourceHashes returns the SHA-256 of each file that the rules were compiled from, by the name of its fact in an audit
// event. Unlike the hash in Version, they cover the files' exact bytes, so an auditor can check them with sha256sum.
func (r *Rules) SourceHashes() map[string]string { return maps.Clone(r.sources) }

func hashSources(document []byte, extendsDefault bool) map[string]string {
	sum := func(b []byte) string { return fmt.Sprintf("%x", sha256.Sum256(b)) }
	all := map[string]string{"rules_sha256": sum(document), "mandatory_rules_sha256": sum(mandatoryData)}
	if extendsDefault {
		all["default_rules_sha256"] = sum(defaultSet)
	}
	return all
}
