using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>Published, but fewer peers than requested are known to hold the entry.</summary>
internal sealed class AcksMissingException(AcksMissingShape answer)
    : CommandException(Contracts.ExitCode.Failed, answer.Error, answer.Message)
{
    public const string MissingCode = "acks-missing";

    /// <summary>Positions of the payloads, and the peers that hold them.</summary>
    public ReceiptShape[] Receipts => answer.Receipts;
}
