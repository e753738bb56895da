using System.Text;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Releases;

/// <summary>
/// The topic actor of the release fixtures. It counts payloads and fails on the text "poison". The
/// release writer compiles this file too.
/// </summary>
internal sealed class ReleaseActor : TopicActor
{
    private readonly bool _echoes;
    private readonly Action<string> _show;
    private Tally _tally = new(0, 0, 0);

    /// <summary>Creates the actor for <c>gossip member --actor</c>.</summary>
    public ReleaseActor()
        : this(keepsState: true, echoes: true, _ => { })
    {
    }

    /// <param name="keepsState">Whether it has snapshots.</param>
    /// <param name="echoes">Whether it publishes its state for each entry.</param>
    /// <param name="show">Receives the state after each change.</param>
    public ReleaseActor(bool keepsState, bool echoes, Action<string> show)
    {
        (_echoes, _show) = (echoes, show);
        Messages.Add<Bonus>("bonus");
        ReceiveAsync<Bonus>(PersistAsync);
        if (keepsState)
        {
            State(() => _tally, Set);
            FormerState(bytes => Set(JsonSerializer.Deserialize<Tally>(bytes.Span)!));
        }
    }

    protected override void OnEvent(object persisted) =>
        Set(_tally with { Bonus = _tally.Bonus + ((Bonus)persisted).Points });

    protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
        Count(entry);

    private Task Count(DeliveredEntry entry)
    {
        if (entry.Payloads.Any(payload => payload.Data.Span.SequenceEqual("poison"u8)))
        {
            throw new InvalidOperationException("This entry is poison.");
        }

        Set(_tally with
        {
            Payloads = _tally.Payloads + entry.Payloads.Length,
            Bytes = _tally.Bytes + entry.Payloads.Sum(payload => payload.Data.Length),
        });
        if (_echoes)
        {
            var echo = Encoding.UTF8.GetBytes($"{entry.Position}: {_tally}");
            Publish(ReleaseNode.Echoes, new Payload(echo));
        }

        return Task.CompletedTask;
    }

    private void Set(Tally tally)
    {
        _tally = tally;
        _show($"{tally}");
    }
}

/// <summary>The state of the actor. Snapshots contain its name: do not rename or move it.</summary>
internal sealed record Tally(int Payloads, long Bytes, int Bonus);

/// <summary>An event that the actor persists.</summary>
internal sealed record Bonus(int Points);
