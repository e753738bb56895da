using System.Globalization;
using Gossip.Crash;

return args switch
{
    [ActorRun.Victim, ..] => await ActorRun.SufferAsync(args),
    [ContainerCommand.Verb, .. var arguments] => await ContainerCommand.RunAsync(arguments),
    [EarlyPushVictim.Verb, var data, var peer] => await EarlyPushVictim.RunAsync(data, peer),
    [EntityRun.Victim, var data] => await EntityRun.SufferAsync(data),
    [FatalMessageVictim.Verb, var data, var life] =>
        await FatalMessageVictim.RunAsync(data, int.Parse(life, CultureInfo.InvariantCulture)),
    [GroupVictim.Verb, var data, var listen, .. var others] =>
        await GroupVictim.RunAsync(data, listen, others),
    [PowerCutRun.Victim, var data, var isControl] =>
        await PowerCutRun.SufferAsync(data, bool.Parse(isControl)),
    [SeatApplication.Verb, .. var arguments] => await SeatApplication.RunAsync(arguments),
    _ => await CrashCommand.RunAsync(args),
};
