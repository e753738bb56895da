using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Tests.Entities;

/// <summary>A state that depends on the order on purpose, with every data type in it.</summary>
internal sealed record Traced(
    ImmutableList<Step> Order,
    EventId? First,
    MultiValueRegister<string> Value,
    ObservedRemoveSet<string> Set,
    Counter Sum)
{
    public override string ToString() =>
        $"{string.Join(' ', Order)} | {First} | {string.Join(' ', Value.Versions)} | "
        + $"{string.Join(' ', Set.Adds.Select(a => $"{a.Key}:{string.Join(',', a.Value)}"))} | "
        + $"{Sum}";
}

internal readonly record struct Step(EventId Id, bool IsConcurrent);

internal sealed class TracedRules : IEntityRules<string, Traced>
{
    public Traced Empty { get; } = new(
        [], null, MultiValueRegister.Empty<string>(), ObservedRemoveSet.Empty<string>(), default);

    public Traced Apply(Traced state, string change, EventContext context)
    {
        var next = state with
        {
            First = state.First ?? context.Id,
            Order = state.Order.Add(new(context.Id, context.IsConcurrent)),
        };
        return change.Split(' ') switch
        {
            ["write"] => next with { Value = state.Value.Set($"{context.Id.Log}", context) },
            ["add", var element] => next with { Set = state.Set.Add(element, context) },
            ["remove", var element] => next with { Set = state.Set.Remove(element, context) },
            ["clear"] => next with
            {
                Order = [],
                Set = state.Set.Clear(context),
                Value = state.Value.Clear(context),
            },
            [var number] => next with
            {
                Sum = state.Sum.Add(int.Parse(
                    number, System.Globalization.CultureInfo.InvariantCulture)),
            },
            _ => throw new InvalidOperationException(change),
        };
    }

    public ReadOnlyMemory<byte> EventsOf(EntityChange change) => change.Events!.Value;

    public bool TryRead(
        ReadOnlyMemory<byte> events, [NotNullWhen(true)] out ImmutableArray<string>? read)
    {
        read = [Encoding.ASCII.GetString(events.Span)];
        return read.Value[0] != "of the future";
    }
}
