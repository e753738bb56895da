using System.Collections.Immutable;
using Gossip.Actors.Features.Fleets;
using Gossip.Actors.Features.SharedDatabase.Retention;

namespace Gossip.Actors.Features.Holders;

/// <summary>
/// Finds what a site, an archive or any peer at all has not received. A connected peer claims what
/// it has. For one that is away, the position up to which it had everything is stored.
/// </summary>
internal sealed class PeerHolders(NodeFrame frame, SiteRoster roster, SharedHolds? shared)
    : IHolderSource
{
    /// <summary>The position of a peer that does not replicate the topic.</summary>
    private const long WantsNothing = long.MaxValue;

    private static readonly IntervalSet AllSlots = IntervalSet.UpTo(Dot.SeqMax);

    private readonly NodeContext _node = frame.Node;
    private readonly NodeFacts _facts = frame.Facts;
    private readonly IEntryStore _store = frame.Storage.Store;
    private readonly MachineCalls _calls = frame.Calls;
    private readonly HubTopics _hub = frame.HubTopics;
    private readonly PeerHistory _history = frame.Outputs.PeerHistory;

    public async Task<List<Sighting>> ListAsync(HolderSurvey survey, CancellationToken stop)
    {
        List<Sighting> found = [];
        foreach (var need in ListNeeds(survey).Where(n => (n.Hold.Against & survey.Causes) != 0))
        {
            found.Add(await FindAsync(survey, need, stop).ConfigureAwait(false));
        }

        return found;
    }

    private IEnumerable<Need> ListNeeds(HolderSurvey survey)
    {
        var name = survey.Topic.Name;
        var isOfFleet = !name.IsPublic && _hub.Contains(name);
        var ofSeats = shared?.Find(survey.Topic.Id)?.Seats
            .SelectMany(seat => seat.Terms?.Archives ?? []);
        foreach (var archive in _node.Options.Retention.Archives.Union(ofSeats ?? [])
            .Where(did => did != _node.Self.Did && survey.Report.Readers.Allow(did)))
        {
            yield return new(new(new(HolderKind.Archive, $"{archive}")), [archive], _ => true)
            {
                FindAway = () => (!_facts.Connected.Any(peer => peer.Did == archive), null),
            };
        }

        if (isOfFleet && FleetTopics.SiteOf(name.Value) is { } site
            && roster.HubNodesOf(name) is var hubNodes && hubNodes.Contains(_node.Self.Did))
        {
            if (roster.SiteNodesOf(name) is [_, ..] nodes)
            {
                yield return new(
                    new(new(HolderKind.Site, site)), [.. nodes], log => !nodes.Contains(log.Author))
                {
                    FindAway = () => (true, null),
                };
            }
        }
        else if (!(isOfFleet && _node.Options.IsSite) && MayHavePeers(survey.Topic.Id))
        {
            // A snapshot of latest values gives a peer all that compaction deletes.
            var hold = new Hold(new(HolderKind.Peers), DeletionCause.Age | DeletionCause.Quota)
            {
                RefusesPublishes = !_node.Options.IsSite,
            };
            var peers = _facts.Connected.Select(peer => peer.Did).Where(did => !IsSeat(did));
            yield return new(hold, [.. peers], FindOwnLogs(survey))
            {
                FindAway = () => FindAway(survey),
            };
        }
    }

    private bool IsSeat(Did key) => shared?.IsSeat(key) == true;

    private Predicate<LogId> FindOwnLogs(HolderSurvey survey)
    {
        var (self, former) = (_node.Self.Did, survey.Report.FormerKeys);
        var isSeat = shared?.FreezeSeats() ?? (_ => false);
        return log => log.Author == self || former.Contains(log.Author) || isSeat(log.Author);
    }

    private bool MayHavePeers(TopicId topic) => shared is not null
        ? shared.Find(topic)?.Seats.Any(HasOutsidePeers) == true
        : !_history.IsEmpty || !_facts.Peers.IsEmpty;

    private static bool HasOutsidePeers(TopicSeat? seat) =>
        seat?.Terms?.Has(SeatTraits.HasOutsidePeers) == true;

    /// <summary>Finds a peer that may replicate a topic, but is not connected.</summary>
    private (bool Exists, Did? Key) FindAway(HolderSurvey survey)
    {
        if (shared?.Find(survey.Topic.Id) is { } terms && !HasOutsidePeers(terms.Own))
        {
            // The instances that have such peers find out, and store the result.
            return (true, null);
        }

        var (now, isPublic) = (_node.Now.UnixMilliseconds, survey.Topic.Name.IsPublic);
        var known = _history.At(now)
            .Where(peer => !IsSeat(peer.Did) && survey.Report.Readers.Allow(peer.Did))
            .Where(peer => !isPublic || peer.IsMember || peer.IsRemoved
                || !(_node.Options.MembersOnly || _node.Options.HasGuests))
            .ToList();
        if (known.Count == 0)
        {
            // A new instance remembers only the members that its database knows.
            var member = _facts.FindAwaitedMembers(_node).FirstOrDefault(did => !IsSeat(did));
            return !isPublic || _node.Options.IsSite
                ? default
                : (member is not null || _facts.Peers.Any(IsUnanswered), member);
        }

        // A replaced pod never returns. But a node that is cut off cannot tell who is left.
        var connected = _facts.Connected.Select(peer => peer.Did).ToHashSet();
        var since = known.Exists(peer => connected.Contains(peer.Did))
            ? now - (HolderRecord.HoursMax * TimeSpan.MillisecondsPerHour)
            : 0;
        var away = known.Where(peer => peer is { IsRemoved: false, IsReplaced: false }
            && !connected.Contains(peer.Did) && peer.LastSeen >= since).MinBy(p => p.LastSeen);
        return (away is not null, away?.Did);

        static bool IsUnanswered(PeerView peer) =>
            peer is { IsDialed: true, IsConnected: false, Did: null };
    }

    private async Task<Sighting> FindAsync(HolderSurvey survey, Need need, CancellationToken stop)
    {
        var (topic, holder) = (survey.Topic.Id, need.Hold.Holder!);
        var (record, stored) = (survey.RecordOf(holder), survey.FindMark(holder)?.Position ?? 0);

        // The answer below covers at least the heads of this earlier report.
        var (delivery, known) = (_facts.DeliveryOf(topic), _facts.HoldingsOf(topic)?.Table);
        var heads = (delivery?.Clock ?? VectorClock.Zero).Components
            .Where(log => need.Wants(log.Key)).ToList();
        var lacking = await AskAsync(topic, need, heads.Select(log => log.Key), stop)
            .ConfigureAwait(false);
        if (lacking.Peers.IsEmpty)
        {
            // A peer that has just connected has yet to name its topics.
            var now = _node.Now.Elapsed;
            record.SettledAt = null;
            var (isAway, absent) = stored == WantsNothing ? default : need.FindAway();
            record.UnwantedSince = isAway ? null : record.UnwantedSince ?? now;
            holder = holder with { Absent = absent };
            var isUnwanted = now - record.UnwantedSince >= _node.Options.Times.CatchUpTimeout;
            return Describe(isUnwanted ? WantsNothing : stored, _ => 1, isPresent: false);
        }

        record.UnwantedSince = null;
        var confirmed = stored == WantsNothing ? 0 : stored;

        // Other entries need not be passed, which saves a write in each sweep.
        if (heads.Sum(log => log.Value) is var sum && sum != record.SettledAt)
        {
            var reached = delivery?.Position ?? 0;
            foreach (var (log, _) in heads.Where(log => FirstLacking(log.Key) <= log.Value)
                .TakeWhile(_ => reached > confirmed))
            {
                var first = await HeaderReader
                    .LocateAsync(_store, topic, log, FirstLacking(log), stop).ConfigureAwait(false);
                reached = Math.Min(reached, (first?.Position ?? 0) - 1);
            }

            confirmed = Math.Max(confirmed, reached);
            record.SettledAt = reached == delivery?.Position ? sum : null;
        }

        return Describe(confirmed, FirstLacking, isPresent: true);

        long FirstLacking(LogId log) => lacking.Slots.TryGetValue(log, out var slots)
            ? slots[0].First
            : (known?.GetValueOrDefault(log)?.Holdings.Last ?? 0) + 1;

        Sighting Describe(long position, Func<LogId, long> firstOf, bool isPresent) => new(
            need.Hold with
            {
                Holder = holder,
                After = position,

                // What a peer lacks is unknown before its first report, as after an upgrade.
                RefusesPublishes = need.Hold.RefusesPublishes && (isPresent || position > 0),
                FirstOf = log => need.Wants(log) ? firstOf(log) : null,
            },
            isPresent || position == WantsNothing)
        {
            Confirmed = position,
            IsOvertaken = false,
        };
    }

    private Task<SoleCopies> AskAsync(
        TopicId topic, Need need, IEnumerable<LogId> logs, CancellationToken stop) =>
        _calls.CallAsync<SoleCopies>(
            new MachineId.VersionVectors(),
            call => new Signal.FindSoleCopies(
                topic, call, need.Peers, logs.ToImmutableDictionary(log => log, _ => AllSlots))
            {
                CountsEveryPeer = need.Hold.Holder!.Kind != HolderKind.Peers,
            })
        .WaitAsync(stop);

    /// <summary>Some logs of a topic, of which one of some peers must get every entry.</summary>
    private sealed record Need(Hold Hold, ImmutableHashSet<Did> Peers, Predicate<LogId> Wants)
    {
        /// <summary>Finds one that may want the topic, although none replicates it now.</summary>
        public required Func<(bool Exists, Did? Key)> FindAway { get; init; }
    }
}
