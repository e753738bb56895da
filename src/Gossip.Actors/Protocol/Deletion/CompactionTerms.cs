namespace Gossip.Actors.Protocol.Deletion;

/// <summary>How long a latest-value topic keeps the entries that its snapshots cover.</summary>
/// <param name="Keep">Their greatest age; zero means no limit.</param>
/// <param name="KeepBytes">The greatest size of the topic; zero means no limit.</param>
internal sealed record CompactionTerms(TimeSpan Keep, long KeepBytes)
{
    /// <summary>Without any limit, there is no reason to keep covered entries.</summary>
    public bool KeepsNothing => Keep == TimeSpan.Zero && KeepBytes == 0;
}
