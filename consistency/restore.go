package consistency

// CollectionRecovery holds what a cluster knows about losses and restores of its own data. Its records are no data
// of users.
const CollectionRecovery = "recovery"

// RestoredRecord names the record that every restore writes. Its value identifies the restore that has last replaced
// the users, so it differs between two states whose users do not descend from each other.
func RestoredRecord() RecordKey { return RecordKey{Collection: CollectionRecovery, Name: "restored"} }
