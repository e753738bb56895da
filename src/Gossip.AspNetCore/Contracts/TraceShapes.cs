using System.Text.Json.Serialization;
using Gossip.Actors.Diagnosis;
using Gossip.Actors.Features.Tracing.Diagnosis;
using Gossip.Actors.Protocol.Tracing;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Gossip.AspNetCore.Contracts;

/// <summary>The last time that a node refused an entry.</summary>
internal sealed record EntryRefusalShape(string Code, string? From, long At);

/// <summary>
/// What became of an entry at one node. Times are Unix milliseconds by its clock, 0: unknown.
/// Floor, head and islands are the slots that it holds of the entry's log.
/// </summary>
internal sealed record NodeTraceShape(
    string Node, string State, long Position, long ArrivedAt, string Arrival,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? From,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? WaitsFor,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? Floor,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? Head,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Islands,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? ClosedAt,
    long Offered,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? RequestedFrom,
    [property: JsonIgnore(Condition = WhenWritingNull)] EntryRefusalShape? Refusal,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Fault)
{
    public static NodeTraceShape Of(NodeTrace node)
    {
        var (trace, held) = (node.Trace, node.Trace.Log?.Holdings);
        return new(
            $"{node.Node}", ApiJson.NameOf(trace.State), trace.Position, trace.ArrivedAt,
            ApiJson.NameOf(trace.Arrival), trace.From?.ToString(), trace.WaitsFor?.Name,
            held?.Floor, held?.Head, held is { Islands.IsEmpty: false } ? $"{held.Islands}" : null,
            trace.Log?.ClosedAt, trace.Offered, trace.RequestedFrom?.ToString(),
            trace.Refusal is var (code, from, at) ? new(code, from?.ToString(), at) : null,
            trace.Fault);
    }
}

/// <summary>The last slot of one log that an entry follows or occupies.</summary>
internal sealed record ClockComponentShape(string Author, string Log, long Seq);

/// <summary>An entry's vector clock. Unless it is complete, it is only a lower bound.</summary>
internal sealed record VectorClockShape(ClockComponentShape[] Components, bool Complete)
{
    public static VectorClockShape Of(CausalHistory history) => new(
        [.. history.Clock.Components.Select(component => new ClockComponentShape(
            $"{component.Key.Author}", component.Key.Name, component.Value))],
        history.IsComplete);
}

/// <summary>The order is before, after, concurrent, same, or unknown with a reason.</summary>
internal sealed record CausalityShape(
    string Order, [property: JsonIgnore(Condition = WhenWritingNull)] string? Reason = null);

/// <summary>An entry at this node, which is first, and at its peers. Slot: LOG#SEQ.</summary>
internal sealed record TraceShape(
    string Topic, string? Id, string? Slot, NodeTraceShape[] Nodes,
    [property: JsonIgnore(Condition = WhenWritingNull)] VectorClockShape? Clock = null)
{
    public static TraceShape Of(EntryRoute route) => new(
        route.Topic.Value, route.Id?.ToString(), route.Dot?.Name,
        [.. route.Nodes.Select(NodeTraceShape.Of)]);
}

/// <summary>A reason why a node lacks an entry, and how to mend it.</summary>
internal sealed record FindingShape(
    string Code, string Stage, string Cause, string Evidence, string Who, string? Command,
    bool CommandForThisNode = false);

internal sealed record StageShape(string Stage, string State);

/// <summary>Verdict: delivered, cause-found or unknown. The first finding is the cause.</summary>
internal sealed record DiagnosisShape(
    string Verdict, string Node, FindingShape[] Findings, StageShape[] Stages, TraceShape Entry,
    string[] Warnings)
{
    public static DiagnosisShape Of(EntryDiagnosis found) => new(
        ApiJson.NameOf(found.Verdict), $"{found.Node}",
        [.. found.Findings.Select(f => new FindingShape(
            f.Code, ApiJson.NameOf(f.Stage), f.Cause, f.Evidence, f.Who, f.Command,
            f.IsCommandForThisNode))],
        [.. found.Stages.Select(s => new StageShape(
            ApiJson.NameOf(s.Key), ApiJson.NameOf(s.Value)))],
        TraceShape.Of(found.Route), [.. found.Warnings]);
}

/// <summary>Entries of one log that a node lacks, and why it lacks the first.</summary>
internal sealed record MissingShape(
    string Topic, string Log, string Slots, long Count, DiagnosisShape Diagnosis)
{
    public static MissingShape Of(MissingEntries missing) => new(
        missing.Diagnosis.Route.Topic.Value, missing.Log.Name, $"{missing.Slots}",
        missing.Slots.Slots, DiagnosisShape.Of(missing.Diagnosis));
}

internal sealed record AllMissingShape(string Node, MissingShape[] Missing, string[] Warnings);

internal sealed record MendedShape(string Node);
