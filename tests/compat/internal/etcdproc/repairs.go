package etcdproc

import (
	"fmt"
	"os"
	"strings"
)

// signsOfRepair are logged only by a member that takes its own data for wrong.
var signsOfRepair = []string{" is damaged", "state differs from the majority", "members differ", "repair is "}

// CheckNoRepair fails if any process of this member has reported damage or begun a repair.
func (s *Server) CheckNoRepair() error {
	text, err := os.ReadFile(s.LogPath)
	if err != nil {
		return err
	}
	for _, line := range strings.Split(string(text), "\n") {
		for _, sign := range signsOfRepair {
			if strings.Contains(line, sign) {
				return fmt.Errorf("a sound member has logged: %s", line)
			}
		}
	}
	return nil
}
