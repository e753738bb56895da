using System.Collections.Immutable;

namespace Gossip.Actors.Network.Discovery;

/// <summary>
/// Decides what a node says about itself on one link. Thread-safe. Source: RFC 6762, whose sections
/// the comments name.
/// </summary>
/// <param name="records">The node's records on this link; empty if it does not listen.</param>
internal sealed class LanResponder(ImmutableArray<DnsRecord> records)
{
    /// <summary>Shortest time between two multicasts of one record on a link (6).</summary>
    private static readonly TimeSpan MulticastInterval = TimeSpan.FromSeconds(1);

    /// <summary>A plain DNS client hears of no changes, so it may cache briefly (6.7).</summary>
    private static readonly TimeSpan OneShotLifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<DnsRecord, TimeSpan> _multicastAt = [];

    /// <summary>Announces all records unasked (8.3). Returns null if there is nothing to say.
    /// </summary>
    public DnsPacket? Announce(TimeSpan now) => Multicast(records, now);

    /// <summary>Withdraws all records (10.1). Returns null if there are none.</summary>
    public DnsPacket? Goodbye() => records.IsEmpty
        ? null
        : new(true, [], [.. records.Select(record => record with { Lifetime = TimeSpan.Zero })]);

    /// <summary>The response for the multicast group, or null if none is due.</summary>
    public DnsPacket? Answer(DnsPacket query, TimeSpan now) => Multicast(Asked(query), now);

    /// <summary>The unicast response for a plain DNS client (6.7), or null.</summary>
    public DnsPacket? AnswerOneShot(DnsPacket query)
    {
        DnsRecord[] answers = [.. Asked(query)];
        DnsRecord[] all = [.. answers, .. AdditionalTo(answers)];
        return answers.Length == 0 ? null : new(
            true, query.Questions, [.. all.Select(r => r with { Lifetime = OneShotLifetime })])
        {
            Id = query.Id,
            Additional = all.Length - answers.Length,
        };
    }

    /// <summary>The records asked for, without those that the sender knows well (7.1).</summary>
    private IEnumerable<DnsRecord> Asked(DnsPacket query) =>
        from record in records.IsEmpty ? records : records.Add(LanService.Listing)
        where query.Questions.Any(question => question.AsksFor(record))
            && !query.Records.Any(r => r.Matches(record) && r.Lifetime >= record.Lifetime / 2)
        select record;

    /// <summary>The records that the sender would ask for next (RFC 6763, 12).</summary>
    private IEnumerable<DnsRecord> AdditionalTo(DnsRecord[] answers) =>
        records.SkipWhile(record => !answers.Contains(record)).Except(answers);

    private DnsPacket? Multicast(IEnumerable<DnsRecord> wanted, TimeSpan now)
    {
        lock (_gate)
        {
            DnsRecord[] answers = [.. wanted.Where(IsDue)];
            DnsRecord[] all = [.. answers, .. AdditionalTo(answers).Where(IsDue)];
            Array.ForEach(all, record => _multicastAt[record] = now);
            return answers.Length == 0
                ? null
                : new(true, [], [.. all]) { Additional = all.Length - answers.Length };
        }

        bool IsDue(DnsRecord record) =>
            !_multicastAt.TryGetValue(record, out var last) || now - last >= MulticastInterval;
    }
}
