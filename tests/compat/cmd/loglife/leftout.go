package main

import "strings"

// reason is why a line of Go's is not looked for in ours.
type reason struct {
	byChance bool // it depends on the moment, and may be there
	text     string
}

// leftOut are beginnings of lines as lines has them.
var leftOut = map[string]reason{
	"info bbolt": {false, "bbolt's options, as Go prints them"},
	"error  setting up serving from embedded etcd failed.": {false, "Go's listeners end with an error when they are closed"},
	"warn  stopping insecure grpc server due to error":     {false, "the same of grpc-go"},
	"warn  stopped insecure grpc server due to error":      {false, "the same of grpc-go"},
	"info  server has stopped; stopping":                   {false, "goroutines that end"},
	"info  cmux::serve":                                    {false, "a library of Go's; \"serving peer traffic\" tells of the port"},
	"info  bootstrapping ":                                 {false, steps},
	"info  Bootstrapping WAL from snapshot":                {false, steps},
	"info  constructed a snapshot from WAL record":         {false, steps},
	"info  Constructed a new raft snapshot from v3 state":  {false, steps},
	"info  Skipping snapshot backend":                      {false, steps},
	"info  resolved URL Host":                              {false, "Go looks names up to compare URLs, each many times"},
	"info  saved database snapshot to disk":                {false, "\"received and saved database snapshot\" comes next"},
	"info  sent database snapshot to writer":               {false, "\"sent database snapshot\" comes next"},
	"info  sent merged snapshot":                           {false, "comes half a minute after \"sent database snapshot\""},
	"info  closing old backend file":                       {false, "the old file goes with its last reader"},
	"info  closed old backend file":                        {false, "the old file goes with its last reader"},
	"info  removing old peers from network":                {false, remain},
	"info  removed old peers from network":                 {false, remain},
	"info  adding peers from new cluster configuration":    {false, remain},
	"info  added peers from new cluster configuration":     {false, remain},
	"info  ignore already added member":                    {false, again},
	"info  ignore already promoted member":                 {false, again},
	"info  ignored already updated member":                 {false, again},
	"warn  Failed to detect s":                             {false, "Go asks for the schema's version before the db has one"},
	"error  failed to update storage version":              {false, "Go asks for the schema's version before the db has one"},

	"info  added new remote peer":                    {true, early},
	"warn  failed to find remote peer in cluster":    {true, early},
	"info  updated cluster version":                  {true, "a member may have the entry only in its log when it is killed"},
	"info  leadership transfer finished":             {true, "the last member may be left without another"},
	"warn  leadership transfer failed":               {true, "the last member may be left without another"},
	"warn  failed to reach the peer URL":             {true, "the versions are asked for every four seconds"},
	"warn  failed to get version":                    {true, "the versions are asked for every four seconds"},
	"warn  failed to process Raft message":           {true, "a removed member may still send"},
	"warn  rejected Raft message from removed":       {true, "a removed member may still send"},
	"warn  rejected stream from remote peer because": {true, "a removed member may still dial"},
	"warn  closed TCP streaming connection":          {true, "a member may be back before its end was noticed"},
	"warn  rejecting member add request; local ":     {true, "the members may have been connected for long enough"},
	"warn  rejecting member remove request; local ":  {true, "the members may have been connected for long enough"},
	"warn  failed to promote a member":               {true, "a learner may be ready when it is first asked"},
	"warn  request stats":                            {true, "a request may be slow"},
	"info  trace":                                    {true, "a request may be slow; \"request stats\" has its phases"},
	"warn  slow fdatasync":                           {true, "the disk may be slow"},
	"warn  failed to publish local member":           {true, "the machine may be slow"},
	"info raft X [logterm: N, index: N, vote: ":      {true, "who asks for votes first"},
	"info raft X [term: N] ignored a ":               {true, "who asks for votes first"},
	"info raft X [term: N] received a ":              {true, "who asks for votes first"},
	"info raft X has received N ":                    {true, "who asks for votes first"},
	"info raft X received Msg":                       {true, "who asks for votes first"},
	"info raft raft.node: X changed leader from":     {true, "a member may hear that the old leader has gone before it hears of the new one"},
	"info raft X no leader at term N; dropping":      {true, "a request may come during an election"},
	"warn  waiting for ReadIndex response took":      {true, "a request may come during an election"},
	"warn  apply request took too long":              {true, "a request may be slow"},
	"warn  leader failed to send out heartbeat on":   {true, "the machine may be slow"},
	"warn  prober detected unhealthy status":         {true, "remotes are probed every four seconds"},
	"warn  ignored out-of-date read index response;": {true, "the machine may be slow"},
}

const (
	remain = "members that stay keep their connections"
	again  = "Go reads entries again that its db has"
	early  = "a member may hear from another before its log tells of it"
)

const steps = "steps of Go's start that are others here; \"bootstrap successfully\" and \"bootstrap failed\" tell of the end"

func reasonOf(name string) (reason, bool) {
	for start, why := range leftOut {
		if strings.HasPrefix(name, start) {
			return why, true
		}
	}
	return reason{}, false
}

// addedFields are fields that etcd++ adds to one of etcd's lines, by its message. They are not
// compared.
var addedFields = map[string][]string{"request stats": {"turn", "raft", "queue", "work"}}
