using Gossip.Crash;

return args switch
{
    [ActorRun.Victim, ..] => await ActorRun.SufferAsync(args),
    [EntityRun.Victim, var data] => await EntityRun.SufferAsync(data),
    [PowerCutRun.Victim, var data, var isControl] =>
        await PowerCutRun.SufferAsync(data, bool.Parse(isControl)),
    _ => await CrashCommand.RunAsync(args),
};
