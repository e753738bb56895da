using Gossip.Actors.Features.Groups.Formats;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>Signs this node's statuses, and sends each member the form that it needs.</summary>
internal sealed class StatusSender(TopicId topic, LocalNode self, ISigner signer, Func<ulong> draw)
{
    private readonly RecentChanges _changes = new(draw);
    private readonly HashSet<Link> _needComplete = [];
    private StatusRequest _request;

    /// <summary>Whether the last status that was encoded had room for all sets.</summary>
    private bool _didAllFit = true;

    /// <summary>The size of the largest form of the last status.</summary>
    public int BytesSent { get; private set; }

    public bool IsProgressTruncated { get; private set; }

    /// <summary>Makes the next status complete, for one link or for all.</summary>
    public void NoteRequest(StatusRequest request, Link link)
    {
        _needComplete.Add(link);
        _request = request > _request ? request : _request;
    }

    public void Send(
        GroupStatus status, GroupPeers peers, long confirmed, TimeSpan now, Outbox outbox)
    {
        var shortened = _changes.Shorten(status, confirmed, now);
        var mayShorten = _didAllFit && _request < StatusRequest.Relayed;
        GossipMessage.GroupReport? partial = null, complete = null;
        BytesSent = 0;
        IsProgressTruncated = false;
        _didAllFit = true;
        foreach (var (link, _) in peers.Members)
        {
            var report = shortened is not null && mayShorten && !_needComplete.Contains(link)
                ? partial ??= Sign(shortened)
                : complete ??= Sign(status with { Series = _changes.Series });
            outbox.Send(link, report);
        }

        _needComplete.Clear();
        _request = StatusRequest.None;
    }

    private GossipMessage.GroupReport Sign(GroupStatus status)
    {
        var (bytes, isTruncated) = GroupStatusFormat.Encode(status);
        BytesSent = Math.Max(BytesSent, bytes.Length);
        IsProgressTruncated |= isTruncated;
        _didAllFit &= !isTruncated && GroupStatusFormat.HasRoomForLosses(status.State.Lost);
        var signature = signer.Sign(GroupStatus.StatementOf(self.Network, topic, bytes));
        return new(topic, bytes, signature, TimeSpan.Zero) { Label = status.Label };
    }
}
