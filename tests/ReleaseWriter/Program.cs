using Gossip.Actors;
using Gossip.Tests.Releases;

// Usage: (write | report) DIRECTORY [CONNECTION-STRING]
var options = ReleaseNode.Options(args[1], args.ElementAtOrDefault(2));
if (args[0] == "write")
{
    await Scenario.WriteAsync(options);
    return;
}

await using var release = await ReleaseNode.StartAsync(options, TimeProvider.System);

// A node reports its topics and peers shortly after it has started.
await Task.Delay(TimeSpan.FromSeconds(2), TimeProvider.System);
var lines = await ReleaseReport.OfStoreAsync(release);
await release.AttachActorsAsync();
await Scenario.UntilAsync(
    "the actors have caught up or are parked",
    () => release.Node.Actors().All(actor =>
        actor is { State: TopicActorState.Running, Lag: 0 } or { State: TopicActorState.Parked }));
lines.AddRange(ReleaseReport.OfActors(release));
#if !RELEASE_228347b
lines.AddRange(await ReleaseReport.OfEntitiesAsync(release));
#endif
lines.ForEach(Console.WriteLine);
