using Gossip.Benchmarks;
using Gossip.Benchmarks.Cases;
using Gossip.Benchmarks.Peers;
using Gossip.Benchmarks.Worker;

return args switch
{
    [NodeWorker.Verb] => await new NodeWorker().RunAsync(Console.In, Console.Out),
    [HubWorker.Verb] => await new HubWorker().RunAsync(Console.In, Console.Out),
    [AgeingWorker.Verb] => await new AgeingWorker().RunAsync(Console.In, Console.Out),
    [FailingKeysWorker.Verb] => await new FailingKeysWorker().RunAsync(Console.In, Console.Out),
    [LargeTopicWorker.Verb] => await new LargeTopicWorker().RunAsync(Console.In, Console.Out),
    [MemoryWorker.Verb] => await new MemoryWorker().RunAsync(Console.In, Console.Out),
    [RequestWorker.GossipVerb] =>
        await new RequestWorker.OfGossip().RunAsync(Console.In, Console.Out),
    [RequestWorker.NatsVerb] => await new RequestWorker.OfNats().RunAsync(Console.In, Console.Out),
    [ServiceWorker.Verb, .. var place] => await new ServiceWorker(place is [ServiceWorker.InSeat])
        .RunAsync(Console.In, Console.Out),
    [ApplicationWorker.Verb, .. var parts] =>
        await new ApplicationWorker(parts is [ApplicationWorker.WithTopicActor])
            .RunAsync(Console.In, Console.Out),
    [MqttnetWorker.Verb] => await new MqttnetWorker().RunAsync(Console.In, Console.Out),
    [GrowthWorker.Verb] => await new GrowthWorker().RunAsync(Console.In, Console.Out),
    [SitesWorker.Verb] => await new SitesWorker().RunAsync(Console.In, Console.Out),
    [SignalRWorker.Verb, var backplane] =>
        await new SignalRWorker(backplane).RunAsync(Console.In, Console.Out),
    [ComparedSystem.Verb, var name] =>
        await ComparedSystem.Named(name).Worker().RunAsync(Console.In, Console.Out),
    _ => await BenchmarkCommand.RunAsync(args),
};
