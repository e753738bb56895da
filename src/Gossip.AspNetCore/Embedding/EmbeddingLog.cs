namespace Gossip.AspNetCore.Embedding;

/// <summary>Log messages of an API that an application has mapped.</summary>
internal static partial class EmbeddingLog
{
    [LoggerMessage(260, LogLevel.Warning,
        "The Gossip API at {Prefix} has no authorization, so it answers only direct requests from "
        + "this machine. A local proxy that adds no forwarding headers looks like such a request. "
        + "Call RequireAuthorization on the result of MapGossip.")]
    public static partial void Unprotected(ILogger logger, string prefix);

    [LoggerMessage(261, LogLevel.Error, "The Gossip API has no node to serve.")]
    public static partial void NoNode(ILogger logger, Exception failure);
}
