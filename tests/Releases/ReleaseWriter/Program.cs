using Gossip.Actors;
using Gossip.Tests.Releases;

// Usage: (write | report | die)[-hub] DIRECTORY [CONNECTION-STRING]
//        (write | report)-recurring DIRECTORY
//        (die | write | report)-cursors DIRECTORY
//        (die | report)-(shared | services) CONNECTION-STRING
//        report-services-mqtt CONNECTION-STRING
var work = args[0] switch
{
    "write-recurring" => RecurringScenario.WriteAsync(args[1]),
    "report-recurring" => PrintAsync(ReleaseRecurring.ContinueAsync(args[1])),
    "die-cursors" => new CursorsScenario(args[1]).WriteLostBranchAndDieAsync(),
    "write-cursors" => new CursorsScenario(args[1]).WriteNewBranchAsync(),
    "report-cursors" => PrintAsync(ReleaseCursors.ContinueAsync(args[1])),
    "die-shared" => SeatsScenario.WriteAndDieAsync(args[1]),
    "report-shared" => PrintAsync(ReleaseSeats.ContinueAsync(args[1])),
    "die-services" => new ServicesScenario(args[1]).WriteAndDieAsync(),
    "report-services" => PrintAsync(ReleaseServiceSeats.ContinueAsync(args[1])),
    "report-services-mqtt" => PrintAsync(ReleaseMqtt.ContinueServicesAsync(args[1])),
    _ => null,
};
if (work is not null)
{
    await work;
    return;
}

static async Task PrintAsync(Task<List<string>> report) =>
    (await report).ForEach(Console.WriteLine);

if (args[0] is "write-hub" or "die-hub" or "report-hub")
{
    var hub = new ReleaseHub(args[1], args.ElementAtOrDefault(2));
    await (args[0] == "report-hub"
        ? HubScenario.ReportAsync(hub)
        : HubScenario.WriteAsync(hub, dies: args[0] == "die-hub"));
    return;
}

var options = ReleaseNode.Options(args[1], args.ElementAtOrDefault(2));
if (args[0] == "write")
{
    await Scenario.WriteAsync(options);
    await MessagingScenario.WriteAsync(options);
    return;
}

if (args[0] == "die")
{
    await MessagingScenario.PublishAndDieAsync(options);
}

await using var release = await ReleaseNode.StartAsync(options, new ReleaseClock());

// A node reports its topics and peers shortly after it has started.
await Task.Delay(TimeSpan.FromSeconds(2), TimeProvider.System);
var lines = await ReleaseReport.OfStoreAsync(release);
await release.AttachActorsAsync();
await Scenario.UntilAsync(
    "the actors have caught up or are parked",
    () => release.Node.Actors().All(actor =>
        actor is { State: TopicActorState.Running, Lag: 0 } or { State: TopicActorState.Parked }));
lines.AddRange(ReleaseReport.OfActors(release));
lines.AddRange(await ReleaseReport.OfEntitiesAsync(release));
lines.AddRange(ReleaseOrders.DescribeGroups(release.Node));
lines.AddRange(await ReleaseOrders.ContinueAsync(release.Node));
lines.Add(await ReleaseOutbox.ContinueAsync(release.Node, args[1]));
lines.ForEach(Console.WriteLine);
