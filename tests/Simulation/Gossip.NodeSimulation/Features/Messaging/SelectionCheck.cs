using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>A reader with a start or a filter gets the matching part of what a node delivers.
/// </summary>
internal sealed class SelectionCheck(TopicFeature topic, Instance instance)
{
    private List<Message<string>> _all = [];

    /// <param name="choice">Chooses the message after which the readers start.</param>
    public async Task RunAsync(int choice)
    {
        _all = await ReadAsync(new());
        if (_all.Count == 0)
        {
            return;
        }

        var index = choice % _all.Count;
        var (start, later) = (_all[index], _all.Skip(index + 1));
        await CompareAsync("position", new() { Start = StartAt.After(start.Position) }, later);
        await CompareAsync("cursor", new() { Start = StartAt.After(start.Cursor) }, later);
        await CompareAsync(
            "filter",
            new() { Filter = new MessageSelector { Subject = "part.x" } },
            _all.Where(message => message.Subject == "part.x"));
        if (!topic.World.Accidents.Include(FaultKinds.Clock))
        {
            await CompareAsync(
                "time",
                new() { Start = StartAt.Time(start.Time) },
                _all.Where(message => message.Time >= start.Time));
        }
    }

    /// <summary>Messages expire meanwhile, and a reader gets the second copy if it starts there.
    /// </summary>
    private async Task<List<Message<string>>> ReadAsync(SubscribeOptions options)
    {
        options = options with { StopAtEnd = true };
        return await instance.Node.SubscribeAsync<string>(topic.Topic, options, instance.Stopping)
            .Where(message => message.ExpiresAt is null && !topic.Identify(message).WasRetried)
            .ToListAsync();
    }

    private async Task CompareAsync(
        string kind, SubscribeOptions options, IEnumerable<Message<string>> expected)
    {
        var known = _all.Select(message => message.Value).ToHashSet();
        var actual = (await ReadAsync(options)).Select(message => message.Value);
        var wanted = expected.Where(message => !topic.Identify(message).WasRetried);
        if (!actual.Where(known.Contains).SequenceEqual(wanted.Select(message => message.Value))
            && instance is { IsServing: true, HasLostSeat: false }
            && !topic.World.Accidents.Include(FaultKinds.DiskLoss))
        {
            topic.Fail($"selection.{kind}", $"{instance} selects {string.Join(' ', actual)}.");
        }
    }
}
