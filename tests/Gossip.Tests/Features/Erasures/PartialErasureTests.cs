using System.Text;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Deletion.Erasures;
using Gossip.Simulation;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Erasing;

/// <summary>A model of how the state machines merge erasures of parts of one entry.</summary>
[Row("G57")]
public sealed class PartialErasureTests
{
    private const int Author = 1;
    private const int Stranger = 2;
    private const int Messages = 12;

    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);

    private readonly Entry _original;

    public PartialErasureTests()
    {
        var author = Rig(Author);
        author.Tell(new Signal.Publish(
            Topic, new(99),
            [
                .. Enumerable.Range(0, Messages).Select(
                    i => new Payload(Encoding.UTF8.GetBytes(TextOf(i)), [new("n", $"{i}")])),
            ]));
        _original = Assert.Single(author.Written);
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    /// <summary>
    /// The first three nodes have the author's key, and sign without knowing of each other, as
    /// instances and restored nodes do. The last node is offline until the end.
    /// </summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void All_nodes_keep_exactly_what_all_statements_keep(int seed)
    {
        var dice = new Random(seed);
        ReplicaRig[] nodes =
            [.. Enumerable.Range(0, 6).Select(i => Rig(i < 3 ? Author : i, i + 1))];
        Array.ForEach([.. nodes[..3], nodes[^1]], node => node.Announce(_original));
        SortedSet<int> erased = [];
        for (var step = 0; step < 30; step++)
        {
            var (one, other) = (nodes[dice.Next(5)], nodes[dice.Next(5)]);
            switch (dice.Next(6))
            {
                case 0 when erased.Count < Messages - 2:
                    int[] indexes = [dice.Next(Messages), dice.Next(Messages)];
                    erased.UnionWith(indexes);
                    Erase(nodes[dice.Next(3)], indexes);
                    break;
                case 1:
                    other.Announce([.. one.Entries.Where(_ => dice.Next(2) == 0)]);
                    break;
                case 2:
                    Pull(from: one, other);
                    break;
                case 3:
                    one.Restart();
                    break;
                case 4:
                    one.Announce(_original);
                    break;
                default:
                    var forged = Forge(HeldBy(other) ?? _original, dice);
                    one.Announce(forged);
                    Assert.Null(HeldBy(Rig(9, 9, forged)));
                    break;
            }

            Assert.All(nodes.Select(HeldBy).OfType<Entry>(), entry => Assert.Subset(
                erased, Enumerable.Range(0, Messages).Where(entry.HasErased).ToHashSet()));
        }

        // Only tombstones travel now, as when retention has deleted the entries with statements.
        Array.ForEach(nodes, node => node.Announce(_original));
        Array.ForEach(nodes, node => Pull(from: node, nodes[3]));
        Array.ForEach(nodes, node => Pull(from: nodes[3], node));

        Assert.Single(nodes.Select(RootOf).Distinct());
        foreach (var node in nodes)
        {
            var newcomer = Rig(9);
            newcomer.Announce(HeldBy(node)!);
            AssertErased(erased, node);
            AssertErased(erased, newcomer);
            Assert.Equal(RootOf(node), RootOf(newcomer));
        }
    }

    [Fact]
    public void A_statement_that_comes_before_its_entry_is_applied_when_that_arrives()
    {
        var (author, reader) = (Rig(Author, 1, _original), Rig(5));
        Erase(author, 3);

        reader.Announce(author.Entries[^1]);
        reader.Announce(_original);

        AssertErased([3], reader);
    }

    [Fact]
    public void An_erasure_of_the_whole_entry_wins_in_either_order()
    {
        var (part, whole) = (Rig(Author, 1, _original), Rig(Author, 2, _original));
        Erase(part, 3);
        whole.Erase(_original);

        Pull(from: part, whole);
        Pull(from: whole, part);

        Assert.True(HeldBy(part)!.IsErased && HeldBy(whole)!.IsErased);
        Assert.Equal(RootOf(whole), RootOf(part));
    }

    [Fact]
    public void The_owner_of_a_topic_can_neither_erase_nor_replace_a_part_of_a_members_entry()
    {
        var (owner, founding) = PolicyWriter.Found(new(Stranger));
        var member = owner.Other(new(Author));
        var invite = owner.Say(new PolicyChange.Invitation(member.Did, true, 0, ""), founding);
        var (author, asOwner, reader) = (Owned(Author), Owned(Stranger), Owned(5));
        author.Tell(new Signal.Publish(owner.Topic.Id, new(99), _original.Payloads));
        var entry = author.Written[^1];
        asOwner.Announce(entry);

        Erase(asOwner, entry, 0);
        var changed = entry with { PayloadList = Changed(entry, 1) };
        reader.Announce(SignedBy(Stranger, changed, 0).ApplyTo(changed));

        Assert.Equal(["erase-refused"], asOwner.Declined);
        Assert.DoesNotContain(entry, reader.Entries);
        reader.Announce(SignedBy(Author, entry, 0).ApplyTo(entry));
        Assert.Equal(Messages - 1, Assert.Single(reader.Entries).Payloads.Length);

        ReplicaRig Owned(int key)
        {
            var rig = new ReplicaRig(owner.Topic, new(key));
            Array.ForEach([founding, invite], policy => rig.Announce(policy));
            return rig;
        }
    }

    [Fact]
    public void An_author_cannot_change_a_message_that_a_node_already_has()
    {
        var (author, reader) = (Rig(Author, 1, _original), Rig(5, 2, _original));
        var changed = _original with { PayloadList = Changed(_original, 1) };

        author.Tell(new Signal.Erase(Topic, new(77), _original.Dot, _original.Id)
        {
            Part = ErasedPart.Of(changed, [0]),
        });
        reader.Announce(author.Entries[^1]);
        Pull(from: author, reader);

        AssertErased([], reader);
        Assert.Equal(RootOf(author), RootOf(reader));
    }

    [Fact]
    public void A_restart_does_not_write_a_partial_erasure_again()
    {
        var author = Rig(Author, 1, _original);
        Erase(author, 3);

        author.Restart();
        author.Publish("later");

        Assert.Single(author.Commits, commit => !commit.PartlyErased.IsEmpty);
    }

    [Fact]
    public void Too_many_concurrent_statements_are_replaced_by_one_that_knows_them()
    {
        var reader = Rig(5, 99, _original);
        ReplicaRig[] signers =
            [.. Enumerable.Range(0, ErasedPart.Max + 1).Select(i => Rig(Author, i + 1, _original))];
        foreach (var (index, signer) in signers.Index())
        {
            Erase(signer, index);
            Pull(from: signer, reader);
        }

        AssertErased([.. Enumerable.Range(0, ErasedPart.Max)], reader);
        Pull(from: reader, signers[0]);
        Erase(signers[0], ErasedPart.Max);
        Pull(from: signers[0], reader);

        AssertErased([.. Enumerable.Range(0, ErasedPart.Max + 1)], reader);
        Assert.Single(Erasure.Of(HeldBy(reader)!)!.Parts);
    }

    [Fact]
    public void A_peer_that_repeats_a_statement_does_not_keep_another_out()
    {
        var (one, other) = (SignedBy(Author, _original, 0), SignedBy(Author, _original, 1));
        var repeated = ErasedPart.Encode([.. Enumerable.Repeat(one.Parts[0], ErasedPart.Max)]);
        var reader = Rig(5, 1, (one with { Signature = repeated }).ApplyTo(_original));

        Pull(from: Rig(6, 2, other.ApplyTo(_original)), reader);

        AssertErased([0, 1], reader);
    }

    private static string TextOf(int index) => $"message <{index}>";

    private static ReplicaRig Rig(int key, int incarnation = 100, params Entry[] entries)
    {
        var rig = new ReplicaRig(ReplicaRig.Name, new(key)) { Draw = () => (ulong)incarnation };
        rig.Restart();
        rig.Announce(entries);
        return rig;
    }

    private static UInt128 RootOf(ReplicaRig rig) =>
        rig.Told.OfType<Signal.ErasuresChanged>().LastOrDefault()?.Root ?? 0;

    private static void Erase(ReplicaRig signer, Entry entry, params int[] indexes) =>
        signer.Tell(new Signal.Erase(entry.SignedHeader.Topic, new(77), entry.Dot, entry.Id)
        {
            Part = ErasedPart.Of(entry, indexes),
        });

    private static Erasure SignedBy(int key, Entry entry, int index)
    {
        var keys = new SimulatedKeys(key);
        return Erasure.Sign(entry.Dot, entry.Id, ErasedPart.Of(entry, [index]), keys.Self, keys);
    }

    /// <summary>Returns the payload list with one letter of a message replaced.</summary>
    private static byte[] Changed(Entry entry, int index)
    {
        var bytes = entry.PayloadList.ToArray();
        bytes[bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(TextOf(index)))] ^= 1;
        return bytes;
    }

    /// <summary>Returns what a peer without the author's key can make of an entry.</summary>
    private static Entry Forge(Entry entry, Random dice)
    {
        var kept = Enumerable.Range(0, Messages).First(index => !entry.HasErased(index));
        var bytes = entry.PayloadList.ToArray();
        var erasure = Erasure.Of(entry);
        switch (dice.Next(5))
        {
            case 0:
                return entry with { PayloadList = Changed(entry, kept) };
            case 1 when erasure is not null:
                return entry with { PayloadList = erasure.ToForm() };
            case 2 when erasure is not null:
                // It claims one more message under the author's signature.
                var widened = ErasedPart.Of(entry, [kept]) with
                {
                    By = erasure.By,
                    Signature = erasure.Parts[0].Signature,
                };
                return (erasure with { Signature = ErasedPart.Encode([widened]) }).ApplyTo(entry);
            case 3:
                bytes[dice.Next(bytes.Length)] ^= (byte)(1 << dice.Next(8));
                return entry with { PayloadList = bytes };
            default:
                return SignedBy(Stranger, entry, kept).ApplyTo(entry);
        }
    }

    /// <summary>Runs the part of a round that fetches tombstones.</summary>
    private static void Pull(ReplicaRig from, ReplicaRig into)
    {
        var seen = into.Told.Count;
        into.Tell(new Signal.DigestsReceived(new(1), Topic, new RoundId(seen, true), [])
        {
            Erasures = RootOf(from),
        });
        while (SentSince<GossipMessage.ErasureRequest>(into, seen) is { } request)
        {
            seen = into.Told.Count;
            from.Say(request);
            into.Say(SentSince<GossipMessage.ErasureResponse>(from, 0)!);
        }
    }

    private static T? SentSince<T>(ReplicaRig rig, int signals) => rig.Told.Skip(signals)
        .OfType<Signal.Send>().Select(send => send.Message).OfType<T>().LastOrDefault();

    private void Erase(ReplicaRig signer, params int[] indexes) =>
        Erase(signer, HeldBy(signer)!, indexes);

    private Entry? HeldBy(ReplicaRig rig) => rig.Entries.SingleOrDefault(_original.Equals);

    private void AssertErased(SortedSet<int> erased, ReplicaRig rig)
    {
        var entry = HeldBy(rig)!;
        Assert.Equal(
            from index in Enumerable.Range(0, Messages)
            select erased.Contains(index) ? null : $"{index}{TextOf(index)}",
            entry.PayloadsInPlace.Select(payload => payload.IsErased
                ? null
                : payload.HeaderOf("n") + Encoding.UTF8.GetString(payload.Data.Span)));
        Assert.All(erased, index => Assert.DoesNotContain(
            TextOf(index), Encoding.Latin1.GetString(entry.PayloadList.Span)));
    }
}
