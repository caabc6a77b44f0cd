# Services that an operator has stopped.
