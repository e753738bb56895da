namespace Gossip.EntityFrameworkCore;

/// <summary>The codes that only this outbox adds to its node's list of problems.</summary>
internal static class OutboxProblemCodes
{
    public const string RowFailed = "outbox-row-failed";
    public const string Unsupported = "outbox-unsupported";
    public const string Clock = "outbox-clock";
    public const string Stuck = "outbox-stuck";
    public const string InboxCleanupFailed = "inbox-cleanup-failed";
}
