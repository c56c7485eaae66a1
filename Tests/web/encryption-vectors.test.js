// The client against the encryption protocol's published vectors. Labels and record IDs come from the client's own code.

import "./vectors/accounts.js";
import "./vectors/formats.js";
import "./vectors/groups.js";
import "./vectors/messages.js";
