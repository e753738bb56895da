namespace Gossip.Actors.Features.Requests;

/// <summary>
/// Names what keeps a responder from answering, in a pass or a notice. Callers use it only to
/// explain a failure, and ignore a name that they do not know.
/// </summary>
internal static class Obstacle
{
    /// <summary>Its application is starting or stopping.</summary>
    public const string Standby = "standby";

    /// <summary>All its handlers have outlived their timeouts.</summary>
    public const string Overdue = "overdue";

    /// <summary>All its handlers wait for requests that need the same responder.</summary>
    public const string Nested = "nested";

    /// <summary>Messages were deleted before it could read them.</summary>
    public const string Loss = "loss";

    private const string Header = "obstacle";

    public static string? Of(Payload content) => content.HeaderOf(Header);

    public static Payload Write(string obstacle, Payload? content = null) =>
        new(default, [.. content?.Headers ?? [], new(Header, obstacle)]);
}
