using System.Diagnostics;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins how the header <c>tracestate</c> of a message stores baggage.</summary>
public sealed class ReleasedBaggageFormatTests() : ReleasedFormat("baggage")
{
    private protected override Task<RecordedMessage[]> WriteSamplesAsync()
    {
        using var span = new Activity("publish").Start();
        span.AddBaggage("tenant", "7").AddBaggage("to:=", "Zoë, Ada").AddBaggage("empty", "");
        var alone = Write(span) with { Name = "baggage" };
        span.TraceStateString = "vendor=1";
        return Task.FromResult<RecordedMessage[]>(
            [alone, Write(span) with { Name = "baggage and another state" }]);
    }

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(RecordedMessage recorded)
    {
        using var span = new Activity("handle").Start();
        span.TraceStateString = MessageBaggage.RemoveFrom(recorded.Text);
        MessageBaggage.Restore(span, recorded.Text!);
        return Task.FromResult(Write(span));
    }

    private static RecordedMessage Write(Activity span) =>
        new() { Text = MessageBaggage.StateOf(span, out _) };
}
