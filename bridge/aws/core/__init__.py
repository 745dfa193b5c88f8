"""What all services share: their interface, AWS's models, stored records and errors."""
