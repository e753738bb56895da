namespace Gossip.Actors.Api.Contracts;

/// <summary>Middleware has asked for the only message of a batch that has several.</summary>
#pragma warning disable CA1032 // Only the context creates it.
internal sealed class OneMessageException() : InvalidOperationException(Text)
#pragma warning restore CA1032
{
    public const string Text =
        "Middleware has read MessageContext.Message in a batch of several messages. To support "
        + "batches, read MessageContext.Messages instead.";
}
