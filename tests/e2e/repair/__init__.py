"""Scenes in which members are damaged, lose their quorum or begin a second history."""
