package relayconn

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"strings"

	"gatehouse/appliance/api/chiprelay"
)

const (
	canDigits   = 6 // ICAO Doc 9303, part 4, 4.1.1.2
	statusBytes = 2
	// maxCommas is more than any valid message has. Counting them first keeps a list of empty values from growing in memory.
	maxCommas = chiprelay.MaxBatch + 8
)

// decode reads exactly one JSON object without unknown members. It keeps no error, which would quote the relay's text.
func decode(text []byte, into any) bool {
	if bytes.Count(text, []byte(",")) > maxCommas {
		return false
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if d.Decode(into) != nil {
		return false
	}
	_, err := d.Token()
	return err == io.EOF
}

func parseStart(text []byte) (start chiprelay.Start, _ error) {
	if !decode(text, &start) || start.Type != chiprelay.TypeStart {
		return start, badRelay("the first message must be a JSON object of the type start, with no members but max_answer and can")
	}
	start.MaxAnswer = cmp.Or(start.MaxAnswer, chiprelay.ShortAnswer)
	if start.MaxAnswer < chiprelay.ShortAnswer || start.MaxAnswer > chiprelay.ExtendedAnswer {
		return start, badRelay("max_answer must be from %d to %d", chiprelay.ShortAnswer, chiprelay.ExtendedAnswer)
	}
	if start.CAN != "" && (len(start.CAN) != canDigits || strings.Trim(start.CAN, "0123456789") != "") {
		return start, chiprelay.Fail(chiprelay.WrongAccessData, "a card access number has 6 digits")
	}
	return start, nil
}

// parseAnswers returns the answers to a number of commands. There may be fewer.
func parseAnswers(text []byte, commands int) (answers [][]byte, _ error) {
	var m chiprelay.Answers
	if !decode(text, &m) || m.Type != chiprelay.TypeAnswers {
		return nil, badRelay("the reply to commands must be a JSON object of the type answers, with a list of hexadecimal strings")
	}
	if len(m.Answers) > commands {
		return nil, badRelay("%d commands got %d answers", commands, len(m.Answers))
	}
	for _, answer := range m.Answers {
		if len(answer) < statusBytes || len(answer) > chiprelay.ExtendedAnswer+statusBytes {
			return nil, badRelay("an answer must have two status bytes, after at most %d bytes of data", chiprelay.ExtendedAnswer)
		}
		answers = append(answers, answer)
	}
	return answers, nil
}
