// Package person holds the record of who a customer is, compares a proposed change with it, and says who may accept the
// difference. DESIGN.md has the reasons.
//
// It must never do I/O: it gets a record that is decrypted, and the results of comparing faces.
package person
