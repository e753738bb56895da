using System.Collections.Immutable;
using Gossip.Actors.Diagnosis;
using Gossip.Actors.Features.Tracing;
using Gossip.Actors.Features.Tracing.Diagnosis;

namespace Gossip.Actors;

/// <summary>Questions about what became of an entry.</summary>
public sealed partial class GossipNode
{
    /// <summary>
    /// Tells what became of an entry at this node, and at each connected peer that shares its
    /// topic: when it came, from whom and how, and whether it is delivered.
    /// </summary>
    /// <param name="entry">Its id, the beginning of its id, or its slot: LOG#SEQ.</param>
    /// <param name="topic">The topic of an entry that this node lacks; null: any.</param>
    /// <param name="stop">Ends the questions.</param>
    /// <exception cref="GossipException">
    /// entry-invalid, entry-ambiguous, entry-unknown, topic-missing, topic-unknown, store-…,
    /// stopped.
    /// </exception>
    internal Task<EntryRoute> TraceAsync(
        string entry, TopicName? topic, CancellationToken stop = default) =>
        _features.Tracing.Inquiry.TraceAsync(entry, RefOf(topic), stop);

    /// <summary>Finds out why a node lacks an entry, by asking it, or its peers.</summary>
    /// <param name="entry">As for <see cref="TraceAsync"/>.</param>
    /// <param name="node">The node that lacks it, which may be this one.</param>
    /// <param name="topic">As for <see cref="TraceAsync"/>.</param>
    /// <param name="stop">Ends the questions.</param>
    /// <exception cref="GossipException">As for <see cref="TraceAsync"/>.</exception>
    public Task<EntryDiagnosis> DiagnoseAsync(
        string entry, Did node, TopicName? topic, CancellationToken stop = default) =>
        _features.Tracing.Inquiry.DiagnoseAsync(entry, node, RefOf(topic), stop);

    /// <summary>
    /// Lists the entries that this node holds and another lacks, by log, and why it lacks the first
    /// of each; empty if it lacks none. Asks for 1,000 logs, and lists 100, at most.
    /// </summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    internal Task<ImmutableArray<MissingEntries>> DiagnoseMissingAsync(
        Did node, TopicName? topic, CancellationToken stop = default) =>
        new MissingEntrySearch(_features.Tracing.Inquiry, _node.Topics, _node.Outputs.Status)
            .RunAsync(node, RefOf(topic), stop);

    /// <summary>
    /// Does what can be mended without a risk: dials a node that is not connected, and compares
    /// with it now.
    /// </summary>
    /// <exception cref="GossipException">stopped.</exception>
    internal Task MendAsync(Did node, CancellationToken stop = default) =>
        _features.Tracing.Inquiry.MendAsync(node, stop);

    /// <inheritdoc cref="EntryDiagnosis.Warnings"/>
    internal ImmutableArray<string> WarningsAbout(Did node) =>
        _features.Tracing.Inquiry.WarningsAbout(node);

    private TopicRef? RefOf(TopicName? topic) =>
        topic is { } name ? new(IdOf(name), name) : null;
}
