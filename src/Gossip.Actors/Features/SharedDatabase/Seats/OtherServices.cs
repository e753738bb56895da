using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Records which members outside the database an instance meets, in the notes of
/// <see cref="OtherSeats.Outside"/>. It also logs the applications that the instance reaches, and
/// reports the addresses that refuse it or have never answered.
/// </summary>
internal sealed class OtherServices(
    NodeContext node, OtherSeats seats, NodeFacts facts, CarriedTopics topics,
    PeerProblems refusals)
{
    private const string JobName = "other-services";

    /// <summary>Most first dials have ended by then, so the first log line is complete.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>Instances mostly meet the same peers, and rarely need each other's notes.</summary>
    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(30);

    private string? _logged;
    private TimeSpan _readAt;
    private TimeSpan _reachedAt;

    public Job Job => new(JobName, "The node cannot record its peers", FollowAsync)
    {
        FirstDelay = Interval,
        Interval = Interval,
    };

    /// <summary>Reads the notes. Call it before any topic waits for members.</summary>
    /// <exception cref="StoreException">The database cannot be read.</exception>
    public Task BeginAsync(CancellationToken stop) => ChangeNotesAsync(NoteChanges.None, stop);

    /// <summary>A service that has once answered may be scaled to zero, which is no problem.
    /// </summary>
    public IEnumerable<NodeProblem> FindProblems()
    {
        var peers = facts.Peers;
        var refused = refusals.Current(peers)
            .Where(problem => problem.IsRefusal && !problem.IsIncoming)
            .Where(problem => problem.Kind != PeerProblemKind.Stalled).ToList();
        foreach (var target in peers.Where(peer => peer is { IsDialed: true, IsConnected: false }))
        {
            if (refused.Find(r => r.Address == target.Address || $"{r.Peer}" == target.Did)
                is { } refusal)
            {
                yield return DescribeRefusal(target.Address, refusal);
            }
            else if (node.Options.Bootstrap.Contains(target.Address)
                && seats.Outside?.HasAnswered(target.Address) == false
                && target.Successes == 0 && node.Now.Elapsed > node.Options.Times.CatchUpTimeout)
            {
                yield return DescribeSilence(target);
            }
        }
    }

    private static NodeProblem DescribeRefusal(string address, PeerProblem refusal) => new(
        NodeProblemCodes.PeerRefused,
        $"This instance exchanges no messages with the node at {address}.",
        $"That node {refusal.Advice}")
    {
        Subject = address,
    };

    private static NodeProblem DescribeSilence(PeerView target) => new(
        NodeProblemCodes.BootstrapUnanswered,
        $"No instance of this application has ever reached the bootstrap address {target.Address}. "
        + target.LastError,
        "Start that service, and check its name, its port and the firewall. If it no longer "
        + "exists, remove the address from bootstrap.")
    {
        Subject = target.Address,
    };

    private async Task FollowAsync(CancellationToken stop)
    {
        LogApplications();

        // The renewal of the seat reports a database that is unreachable.
        if (seats is { Outside: { } known, View: { } view } && !view.IsCutOff(node.Now.Elapsed))
        {
            var today = OutsideContacts.DayOf(view.List.ServerTime);
            var changes = known.Plan(DescribeContacts(), today);
            var isOld = node.Now.Elapsed - _readAt >= ReadInterval;
            if (!changes.IsEmpty || (isOld && node.Options.HasSeatlessMembers))
            {
                await ChangeNotesAsync(changes, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task ChangeNotesAsync(NoteChanges changes, CancellationToken stop)
    {
        var notes = await seats.Lease.Registry.ChangeNotesAsync(changes, stop)
            .ConfigureAwait(false);
        seats.Outside = new(notes, node.Options);
        _readAt = node.Now.Elapsed;
    }

    private HashSet<string> DescribeContacts()
    {
        var (targets, connected) = (facts.Peers, facts.Connected);
        var members = connected.RemoveAll(peer => !peer.IsMember || peer.HasSeatHere);
        var answered =
            from target in targets
            where target.IsConnected && node.Options.Bootstrap.Contains(target.Address)
            from peer in connected
            where $"{peer.Did}" == target.Did
            select OutsideContacts.NameAnswer(target.Address, peer);

        // The list of peers leaves out an address that has led to this node itself.
        var own =
            from address in node.Options.Bootstrap
            where !targets.IsEmpty && !targets.Any(target => target.Address == address)
            select OutsideContacts.NameAnswer(address, peer: null);
        var shared =
            from topic in topics.All
            from member in members
            where facts.HoldingsOf(topic.Id)?.Copies.Any(copy => copy.Did == member.Did) == true
            from note in OutsideContacts.NameTopic(topic.Id, member.ServiceName)
            select note;
        HashSet<string> seen =
            [.. members.Select(OutsideContacts.NameMember), .. answered, .. own, .. shared];
        if (seats.RemembersSeatlessMember && node.Now.Elapsed > node.Options.Times.RedialWait)
        {
            seen.Add(OutsideContacts.Watch);
        }

        return seen;
    }

    private void LogApplications()
    {
        var lease = seats.Lease;
        var here = lease.List.Seats.Where(seat => seat.Application != lease.Application)
            .Select(seat => $"'{seat.Application}' in this database");
        var elsewhere = facts.Connected.Select(peer => peer.Service).OfType<ServiceId>()
            .Select(service => $"'{service.Application}' in another database");
        var names = here.Concat(elsewhere).Distinct().Order(StringComparer.Ordinal);
        var all = string.Join(", ", names);
        var now = node.Now.Elapsed;
        _reachedAt = all.Length > 0 ? now : _reachedAt;

        // After a restart of either side, a service in another database needs time to connect.
        var mayConnect = all.Length == 0 && node.Options.HasSeatlessMembers
            && now - _reachedAt < node.Options.Times.CatchUpTimeout;
        if (all == _logged || mayConnect)
        {
            return;
        }

        _logged = all;
        if (all.Length > 0)
        {
            node.Logger.ApplicationsReached(lease.Application, all);
        }
        else
        {
            node.Logger.NoApplicationReached(lease.Application);
        }
    }
}
