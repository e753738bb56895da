using Gossip.Actors.Protocol.AntiEntropy.Sets;
using Gossip.Actors.Protocol.AntiEntropy.Sets.Rateless;

namespace Gossip.Tests.SetReconciliation;

/// <summary>
/// What a method does with what no honest node sends: it ends within its limits, without an
/// exception, and shows nothing that it does not have.
/// </summary>
public sealed class HostileMessageTests
{
    private static readonly SetPair Sets = SetPair.Draw(new Random(1), 60, 15, 15);
    private static readonly SetPair ManySets = SetPair.Draw(new Random(2), 3000, 200, 200);

    public static TheoryData<string> Names => [.. Reconcilers.All.Select(r => r.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_message_cut_short_ends_the_exchange(string name)
    {
        var method = Reconcilers.All.Single(r => r.Name == name);
        var honest = ExchangeRun.Of(method, Sets, 3).Messages;
        for (var i = 0; i < honest.Count; i++)
        {
            for (var length = 0; length < honest[i].Length; length++)
            {
                var run = Run(method, Sets, i, message => message[..length]);

                // Fewer bits make a filter of their own, and fewer hashes a shorter list.
                var taker = i % 2 == 0 ? run.B : run.A;
                if (name != "bloom" && (name, i) != ("rateless", honest.Count - 1))
                {
                    Assert.IsType<ReconciliationOutcome.TooDifferent>(taker);
                }
            }
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    [Slow]
    public void Changed_bytes_do_no_harm(string name)
    {
        var method = Reconcilers.All.Single(r => r.Name == name);
        var random = new Random(4);
        foreach (var (sets, changes) in new[]
        {
            (Sets, 1500), (ManySets, 150), (Sets.Shortened(), 500),
        })
        {
            var messages = ExchangeRun.Of(method, sets, 3).Messages.Count;
            for (var i = 0; i < changes; i++)
            {
                Run(method, sets, i % messages, message => Change(random, message));
            }
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Random_bytes_do_no_harm(string name)
    {
        var method = Reconcilers.All.Single(r => r.Name == name);
        var random = new Random(5);
        for (var i = 0; i < 2000; i++)
        {
            var side = method.Start(Sets.A, 3, double.PositiveInfinity);
            if (i % 2 == 0)
            {
                side.Begin();
            }

            ReconciliationOutcome? outcome = null;
            for (var taken = 0; outcome is null; taken++)
            {
                Assert.InRange(taken, 0, Exchange.MessagesMax);
                var message = new byte[random.Next(0, 100)];
                random.NextBytes(message);
                if (message.Length > 0)
                {
                    message[0] = (byte)random.Next(1, 6);
                }

                outcome = side.Take(message).Outcome;
            }

            IsBounded(outcome, Sets.A);
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_message_above_the_limit_is_not_read(string name)
    {
        var side = Reconcilers.All.Single(r => r.Name == name).Start(Sets.A, 3);

        var step = side.Take(new byte[Exchange.MessageBytesMax + 1]);
        Assert.Equal(
            new ReconciliationOutcome.TooDifferent(0, GiveUpReason.LimitExceeded), step.Outcome);
        Assert.False(step.Message.IsEmpty);
        Assert.Equal(default, side.Take([1]));
    }

    /// <summary>One more cell each time: the smallest question with the dearest answer.</summary>
    [Fact]
    public void Questions_without_end_end()
    {
        var side = ExchangeRun.Rateless.Start(Sets.A, 3);
        side.Begin();

        for (var i = 0; i < Exchange.MessagesMax; i++)
        {
            Assert.Null(side.Take([3, 1]).Outcome);
        }

        Assert.Equal(
            new ReconciliationOutcome.TooDifferent(0, GiveUpReason.LimitExceeded),
            side.Take([3, 1]).Outcome);
    }

    /// <summary>Three bytes each say: below the root I have nothing, what have you?</summary>
    [Fact]
    public void The_same_node_again_and_again_takes_no_memory()
    {
        var side = ExchangeRun.Merkle.Start(ManySets.A, 3);
        var start = GC.GetAllocatedBytesForCurrentThread();

        var step = side.Take([2, 0, .. new byte[3000], 0xff]);
        Assert.Equal(
            new ReconciliationOutcome.TooDifferent(0, GiveUpReason.Malformed), step.Outcome);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - start, 1, 200_000);
    }

    /// <summary>Who knows the key can make cells from which anything is found.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_element_that_cannot_differ_is_not_believed(bool isClaimedHere)
    {
        var hash = new SipHash(3);
        var element = isClaimedHere ? 1 : Sets.B.Elements[0];
        var cells = new RatelessEncoder(Sets.B, hash).Next(RatelessExchange.FirstCells);
        var sequence = new CellSequence(hash.Of(element));
        for (; sequence.Cell < cells.Length; sequence.MoveNext())
        {
            cells[sequence.Cell].Add(element, sequence.Hash, isClaimedHere ? -1 : 1);
        }

        var writer = new MessageWriter(kind: 1).Varint((ulong)Sets.B.Count);
        CellFormat.Write(writer, cells, 0, Sets.B.Count);
        Assert.Equal(
            new ReconciliationOutcome.TooDifferent(0, GiveUpReason.Malformed),
            ExchangeRun.Rateless.Start(Sets.B, 3).Take(writer.Message.Span).Outcome);
    }

    /// <summary>An honest exchange but for one message.</summary>
    private static ExchangeRun Run(
        IReconciler method, SetPair sets, int number, Func<byte[], byte[]> change)
    {
        var start = GC.GetAllocatedBytesForCurrentThread();
        var run = ExchangeRun.Of(
            method, sets, 3, alter: (i, message) => i == number ? change(message) : message);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - start, 1, 8_000_000);
        IsBounded(run.A, sets.A);
        IsBounded(run.B, sets.B);
        return run;
    }

    private static void IsBounded(ReconciliationOutcome? outcome, ElementSet own)
    {
        if (outcome is ReconciliationOutcome.Found found)
        {
            Assert.InRange(found.OnlyHere.Count, 0, own.Count);
            Assert.All(found.OnlyHere, element => Assert.True(own.Contains(element)));
        }
    }

    private static byte[] Change(Random random, byte[] message)
    {
        var changed = message.ToArray();
        for (var i = random.Next(0, 4); i >= 0; i--)
        {
            // The beginning has the counts.
            var end = random.Next(2) == 0 ? changed.Length : Math.Min(changed.Length, 24);
            changed[random.Next(end)] = random.Next(3) switch
            {
                0 => 0,
                1 => byte.MaxValue,
                _ => (byte)random.Next(256),
            };
        }

        return changed;
    }
}
