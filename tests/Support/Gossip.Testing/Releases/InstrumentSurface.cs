using System.Diagnostics.Metrics;
using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>Lists the instruments that have a node as their scope.</summary>
internal static class InstrumentSurface
{
    public static List<string> List(GossipNode node)
    {
        var items = new List<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (ReferenceEquals(instrument.Meter.Scope, node))
            {
                items.AddRange(Describe(instrument));

                // Other instruments report from the node's threads, and only by chance.
                if (instrument.IsObservable)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) => items.AddRange(
            tags.ToArray().Select(tag => $"instrument {instrument.Name} {tag.Key}={tag.Value}")));
        listener.Start();
        listener.RecordObservableInstruments();
        return items;
    }

    private static IEnumerable<string> Describe(Instrument instrument) =>
    [
        $"instrument {instrument.Name}: {instrument.GetType().Name.Split('`')[0]} of "
            + $"{instrument.Meter.Name}{(instrument.Unit is { } unit ? $", in {unit}" : "")}",
        .. (instrument.Meter.Tags ?? []).Select(tag => $"meter {instrument.Meter.Name} {tag.Key}"),
    ];
}
