package cli

const LinkAdvice = "The link works once, within ten minutes. On another machine, replace its host."

// EmptyListRisk ends the warnings about a service without an instance in traffic.
const EmptyListRisk = "SDKs that ignore an empty list keep calling the last one"
