using Gossip.Tests;
using static Gossip.Host.Tests.Accidents.AccidentRig;

namespace Gossip.Host.Tests.Accidents;

/// <summary>One of three processes has a system clock that is 400 days ahead.</summary>
[Slow]
[Row("G34")]
public sealed class WrongClockProcessTests
{
    private const string Values = "/topics/prices/latest/values";

    /// <summary>The dynamic loader replaces <c>$LIB</c>.</summary>
    private static readonly string[] Ahead =
    [
        "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", "FAKETIME=+400d",
        "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0",
    ];

    [ShellFact("ls /usr/lib/*/faketime/libfaketimeMT.so.1")]
    public async Task It_publishes_no_delayed_message_early_and_deletes_no_value()
    {
        const string Settings = "latest-topics = [prices]";
        using var rig = new AccidentRig();
        var a = await rig.StartMemberAsync("a", null, Settings);
        await rig.StartMemberAsync("b", a.Listen, Settings);
        foreach (var text in Texts("item", 100))
        {
            await a.SendAsync(HttpMethod.Post, $"/topics/{News}/entries?delay=30d", text);
            await a.SendAsync(HttpMethod.Put, $"{Values}/{text}?ttl=8h", text);
        }

        var wrong = await rig.StartMemberAsync("wrong", a.Listen, Settings, variables: Ahead);
        await ExpectProblemsAsync(wrong, "clock-in-doubt");
        await wrong.UntilAsync("its catch-up", async () =>
            (await wrong.PostAsync("/sync"))["results"]!.AsArray() is [_, _] rounds
            && rounds.All(round => (bool)round!["equal"]!));
        await wrong.PostAsync("/topics/prices/latest/snapshot");
        await wrong.SendAsync(HttpMethod.Put, $"{Values}/last?ttl=8h", "last");

        // A node that takes over a schedule does so within five seconds.
        await wrong.SendAsync(HttpMethod.Post, $"/topics/{News}/entries?delay=6s", "own");
        await a.ExpectAsync(News, ["own"]);
        await a.UntilAsync("101 values", async () =>
            (await a.GetAsync($"{Values}?limit=1000"))["values"]!.AsArray().Count == 101);
        var expiresAt = (long)(await a.GetAsync($"{Values}/last"))["expiresAt"]!;
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        Assert.InRange(TimeSpan.FromMilliseconds(expiresAt - now).TotalHours, 7, 9);
        await ExpectProblemsAsync(a);
    }
}
