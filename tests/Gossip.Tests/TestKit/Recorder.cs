using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Akka.Actor;
using Gossip.Actors;

namespace Gossip.Tests.Kit;

internal record Note(string Text);

internal sealed record Urgent(string Text) : Note(Text);

/// <summary>What the instances of a <see cref="Recorder"/> share with their test.</summary>
internal sealed class Outside
{
    public ConcurrentQueue<(Message<Note> Message, bool IsReplaying)> Calls { get; } = [];

    public Func<Note, Task> OnNote { get; set; } = _ => Task.CompletedTask;

    public IEnumerable<(string, bool)> Texts =>
        Calls.Select(call => (call.Message.Value.Text, call.IsReplaying));
}

/// <summary>
/// Keeps the texts of its notes and of its own events. It forwards a note "TOPIC>TEXT" to a topic.
/// </summary>
internal sealed class Recorder : TopicActor<Note>
{
    private readonly Outside _outside;
    private List<string> _texts = [];

    public Recorder(Outside outside, int version = 1, bool hasState = true)
    {
        _outside = outside;
        if (hasState)
        {
            State(() => _texts, texts => _texts = texts, version);
        }

        Receive<Get>(_ => Sender.Tell(string.Join(' ', _texts)));
        Receive<Exception>(ExceptionDispatchInfo.Throw);
        ReceiveAsync<Note>(async note =>
        {
            var sender = Sender;
            await PersistAsync(note);
            sender.Tell("stored");
        });
    }

    public static MessageTypes Types => new MessageTypes().Add<Note>("note");

    protected override async Task OnMessageAsync(Note message, CancellationToken stop)
    {
        _outside.Calls.Enqueue((CurrentMessage, IsReplaying));
        await _outside.OnNote(message).WaitAsync(stop);
        _texts.Add(message.Text);
        if (message.Text.Split('>', 2) is [var topic, var text])
        {
            PublishMessage(topic, new Note(text));
        }
    }

    protected override void OnEvent(object persisted) => _texts.Add(((Note)persisted).Text);

    public sealed record Get;
}
