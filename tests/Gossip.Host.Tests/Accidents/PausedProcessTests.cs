using Gossip.Tests;
using static Gossip.Host.Tests.Accidents.AccidentRig;

namespace Gossip.Host.Tests.Accidents;

/// <summary>A process is stopped with SIGSTOP while its delayed messages become due.</summary>
[Slow]
[Row("G34")]
public sealed class PausedProcessTests
{
    private const string Delayed = $"/topics/{News}/delayed";

    [ShellFact("true")]
    public async Task It_publishes_nothing_that_was_canceled_during_the_pause()
    {
        const string Settings = "times { idle-timeout = 10 s, catch-up-timeout = 1 m }";
        using var rig = new AccidentRig();
        var a = await rig.StartMemberAsync("a", null, Settings);
        var paused = await rig.StartMemberAsync("paused", a.Listen, Settings);
        var ids = Texts("reminder", 10);
        foreach (var id in ids)
        {
            var query = $"delay=10s&message-id={id}&acks=peers(1)";
            await a.SendAsync(HttpMethod.Post, $"/topics/{News}/entries?{query}", id);
        }

        await paused.SignalAsync("STOP");

        // On a very slow machine, a message can be due before it is canceled.
        List<string> published = [];
        foreach (var id in ids)
        {
            var answer = await a.SendAsync(HttpMethod.Delete, $"{Delayed}/{id}");
            published.AddRange((bool)answer["canceled"]! ? [] : [id]);
        }

        await Task.Delay(TimeSpan.FromSeconds(20), TimeProvider.System);
        await paused.SignalAsync("CONT");
        await paused.SendAsync(HttpMethod.Post, $"/topics/{News}/entries?delay=1s", "last");

        await a.ExpectAsync(News, [.. published, "last"]);
        await paused.ExpectAsync(News, [.. published, "last"]);
    }
}
