"""What long-lived clients see of one member's trouble."""
