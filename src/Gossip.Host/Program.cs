using Gossip.Host.Commands;
using Gossip.Host.Output;
using Gossip.Host.Platform;

if (WindowsService.IsCurrent)
{
    return WindowsService.Run((output, error) =>
        GossipCommand.RunAsync(args, new Invocation(isJson => new(output, error, isJson))));
}

StandardStream.WriteUtf8();
return await GossipCommand.RunAsync(args);
