using System.Runtime.InteropServices;
using Gossip.Actors.Protocol.AntiEntropy.Sets;
using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;

namespace Gossip.Fuzz.Targets;

/// <summary>
/// A message of a method of set reconciliation, in the place of an honest one. The first byte says
/// how many honest ones come before it.
/// </summary>
internal sealed class ReconciliationTarget(IReconciler method) : Target
{
    private static readonly ElementSet[] Sets = Draw();

    public override string Name => $"reconcile-{method.Name}";

    /// <summary>A few bytes may ask for a message as large as there can be.</summary>
    public override long Allowance(byte[] input) =>
        base.Allowance(input) + (4 * Exchange.MessageBytesMax);

    public override IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            var number = (byte)random.Next(8);
            yield return [number, .. Play(number).Message.Span];
        }
    }

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        Havoc.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input)
    {
        var (side, own, _) = Play(input is [var number, ..] ? number % 8 : 0);
        return () => (own, side.Take(input.AsSpan(Math.Min(1, input.Length))));
    }

    public override string Judge(byte[] input, object? result)
    {
        var (own, step) = ((ElementSet, ReconciliationStep))result!;
        return step.Outcome switch
        {
            null when step.Message.Length is > 0 and <= Exchange.MessageBytesMax => "goes on",
            ReconciliationOutcome.TooDifferent gaveUp => gaveUp.Reason.ToString(),
            ReconciliationOutcome.Found found when found.OnlyHere.All(own.Contains) => "found",
            _ => throw new BrokenPromiseException("it shows what it lacks, or waits for ever"),
        };
    }

    /// <summary>The side whose turn it is, and what it would get from an honest one.</summary>
    private (IReconciliation Side, ElementSet Own, ReadOnlyMemory<byte> Message) Play(int number)
    {
        var sides = Sets.Select(s => method.Start(s, 1, double.PositiveInfinity)).ToArray();
        var message = sides[0].Begin().Message;
        var taker = 1;
        for (; number > 0; number--)
        {
            var step = sides[taker].Take(message.Span);
            if (step.Message.IsEmpty || step.Outcome is not null)
            {
                return Play(0); // The exchange is over before.
            }

            (message, taker) = (step.Message, 1 - taker);
        }

        return (sides[taker], Sets[taker], message);
    }

    /// <summary>Of a hundred elements each side lacks twenty.</summary>
    private static ElementSet[] Draw()
    {
        var elements = new UInt128[100];
        new Random(1).NextBytes(MemoryMarshal.AsBytes(elements.AsSpan()));
        return [ElementSet.Of(elements[20..]), ElementSet.Of(elements[..80])];
    }
}
