using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>
/// Draws histories in which every appointee signs anything, with any cut, and checks that the order
/// in which they arrive changes neither rights, roots nor delivered entries.
/// </summary>
[Row("D6")]
public sealed class PolicyOrderTests
{
    private const int Seeds = 40;
    private const int Steps = 24;
    private const int Keys = 6;

    [Fact]
    [Slow]
    public void Rights_do_not_depend_on_the_order_of_arrival()
    {
        var (differences, reopened) = (new List<string>(), 0);
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var history = new History(random);
            var entries = history.Entries.ToArray();
            var expected = Describe(Receive(history.Topic, entries, restartAt: -1));
            for (var order = 0; order < 2; order++)
            {
                random.Shuffle(entries);
                var rig = Receive(history.Topic, entries, random.Next(entries.Length));
                var different = Describe(rig);
                different.SymmetricExceptWith(expected);
                differences.AddRange(different.Select(line => $"seed {seed}: {line}"));
                reopened += rig.Late.Count;
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences.Take(40)));
        Assert.True(reopened > 0, "No history reopened a log.");
    }

    /// <summary>Repeats the entries until nothing changes, as anti-entropy does.</summary>
    private static ReplicaRig Receive(TopicRef topic, Entry[] entries, int restartAt)
    {
        var rig = new ReplicaRig(topic, new(0));
        foreach (var (index, entry) in entries.Index())
        {
            rig.Announce(entry);
            if (index == restartAt)
            {
                rig.Restart();
            }
        }

        Hash root;
        do
        {
            root = rig.Root;
            rig.Announce(entries);
        }
        while (root != rig.Root);
        return rig;
    }

    private static HashSet<string> Describe(ReplicaRig rig) =>
    [
        $"{rig.Policy!.Owner} {rig.Policy.Terms}",
        .. rig.Policy.Members.Select(member => $"{member}"),
        .. rig.Rows.Select(row =>
            $"{row.Log} {row.Log.Invitation}: {row.Holdings}, end {row.ClosedAt}, {row.Digest}"),
        .. rig.Delivered.Select(dot => $"{dot} {dot.Log.Invitation}"),
    ];

    /// <summary>A random history of one topic.</summary>
    private sealed class History
    {
        private readonly Random _random;
        private readonly PolicyWriter _owner;

        /// <summary>Invitations and appointments, each with the key that holds it.</summary>
        private readonly List<Grant> _grants = [];

        public History(Random random)
        {
            _random = random;
            (_owner, var founding) = PolicyWriter.Found(new(1));
            Entries.Add(founding);
            _grants.Add(new(InvitationId.None, 1, Governs: true, InvitationId.None));
            _grants.Add(new(PolicyWriter.AdmissionOf(founding), 1, Governs: false, default));
            for (var step = 0; step < Steps; step++)
            {
                Entries.Add(Next(Pick(_grants.FindAll(g => g.Governs == (step % 3 != 2)))));
            }
        }

        public TopicRef Topic => _owner.Topic;

        public List<Entry> Entries { get; } = [];

        private Entry Next(Grant by)
        {
            var author = _owner.Other(new SimulatedKeys(by.Key));
            author.Incarnation = _random.Next(6) == 0 ? 2UL : 1UL;
            var log = new LogId(author.Did, author.Incarnation, by.Id);
            var prev = Entries.FindLast(entry => entry.Header.Log == log);
            if (prev is { Header.Seq: > 1 } && _random.Next(25) == 0)
            {
                prev = Entries.Find(entry => entry.Id == prev.Header.Prev); // A fork.
            }

            if (!by.Governs)
            {
                return author.Publish($"{Entries.Count}", prev, by.Id);
            }

            var key = 2 + _random.Next(Keys);
            var change = ChangeBy(by, new SimulatedKeys(key).Self, isFirst: prev is null);
            var entry = author.Say(change, prev, by.Id);
            if (change is PolicyChange.Invitation or PolicyChange.Appointment)
            {
                _grants.Add(new(
                    PolicyWriter.AdmissionOf(entry), key, change is PolicyChange.Appointment,
                    by.Id));
            }

            return entry;
        }

        private PolicyChange ChangeBy(Grant by, Did who, bool isFirst) =>
            (isFirst && _random.Next(4) > 0 ? 0 : _random.Next(10)) switch
            {
                0 when by.Id != InvitationId.None => Revocation(who, by.Above, _grants[1].Id),
                0 or 1 or 2 => new PolicyChange.Appointment(who, PolicyRole.Successor),
                3 => new PolicyChange.Appointment(who, PolicyRole.Delegate),
                4 or 5 => new PolicyChange.Invitation(who, true, 0, ""),
                6 => new PolicyChange.NewTerms(new() { KeepBytes = Entries.Count }),
                _ => Revocation(who, Pick(_grants).Id),
            };

        private PolicyChange.Revocation Revocation(Did who, params InvitationId[] revoked) => new(
            who,
            [.. revoked],
            [
                .. Entries.Where(entry => revoked.Contains(entry.Header.Log.Invitation))
                    .GroupBy(entry => entry.Header.Log, entry => entry.Header.Seq)
                    .Select(log => new LastSlot(log.Key, log.Max() - _random.Next(2)))
                    .Where(last => last.Seq > 0),
            ]);

        private Grant Pick(List<Grant> grants) => grants[_random.Next(grants.Count)];
    }

    /// <summary>An invitation or appointment, and the delegation that signed it.</summary>
    private sealed record Grant(InvitationId Id, int Key, bool Governs, InvitationId Above);
}
