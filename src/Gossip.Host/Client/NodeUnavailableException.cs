using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// The answer of a node that cannot serve a request for now, or of a proxy that cannot reach its
/// node. A command that follows a stream tries again.
/// </summary>
internal sealed class NodeUnavailableException(string code, string message)
    : CommandException(Contracts.ExitCode.Refused, code, message);
