namespace Gossip.AspNetCore.Embedding;

/// <summary>Log messages of an API that an application has mapped.</summary>
internal static partial class EmbeddingLog
{
    [LoggerMessage(261, LogLevel.Error, "The Gossip API has no node to serve.")]
    public static partial void NoNode(ILogger logger, Exception failure);
}
