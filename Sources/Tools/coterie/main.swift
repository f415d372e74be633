// The binary: its commands are listed in CoterieCommandLine.

import ArgumentParser
import CoterieCommandLine
import CoterieCommandSupport

await CoterieCommand.runToExit()
