using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>A topic actor whose state lists every change, so that a repeated one shows.</summary>
internal sealed class ListActor : TopicActor<string>
{
    public const string Failure = "The actor fails on purpose.";

    private readonly Instance _instance;
    private readonly ActorHistory _history;
    private ImmutableList<Change> _changes = [];

    public ListActor(Instance instance, ActorHistory history)
    {
        (_instance, _history) = (instance, history);
        State(() => _changes, changes => _changes = changes);
        Receive<Query>(_ => Reply(Sender));
        ReceiveAsync<Persist>(async command =>
        {
            var sender = Sender;
            await PersistAsync(command);
            Reply(sender);
        });
    }

    protected override async Task OnMessageAsync(string message, CancellationToken stop)
    {
        // The state changes first, so that the node must undo a failed or interrupted attempt.
        var change = new Change(message, CurrentMessage.Id, CurrentMessage.IsLate);
        _changes = _changes.Add(change);
        PublishMessage(ActorsFeature.OutputTopic, _history.OutputFor(change));
        PublishMessage(ActorsFeature.OutputTopic, _history.SharedOutputFor(message));

        var (work, fails) = _history.Failures.BeginAttempt(_instance, message, IsReplaying);
        await Task.Delay(work, _instance.Process.Clock, stop);
        if (fails)
        {
            _history.Failures.RecordFailure(
                _instance, message, IsReplaying && _history.HasHandled(message),
                IsReplaying && _history.HasSourceHandled(message));
            throw new InvalidOperationException(Failure);
        }

        _instance.Note($"actor {(IsReplaying ? "replayed" : "handled")} {message}");
        _history.RecordHandled(_changes, IsReplaying);
    }

    protected override void OnEvent(object persisted) =>
        _changes = _changes.Add(new(((Persist)persisted).Marker, null));

    private void Reply(IActorRef sender)
    {
        _history.RecordAnswer(_changes);
        sender.Tell(_changes);
    }

    /// <summary>A message with its id, or an event of the actor itself, which has none.</summary>
    public sealed record Change(string Marker, string? Id, bool IsRepublished = false);

    public sealed record Query;

    public sealed record Persist(string Marker);
}
