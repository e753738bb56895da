using Gossip.Host.Commands;
using Gossip.Host.Output;

StandardStream.WriteUtf8();
return await GossipCommand.RunAsync(args);
