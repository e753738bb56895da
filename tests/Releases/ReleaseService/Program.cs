using Gossip.Crash;
using Gossip.EntityFrameworkCore.Trials;

if (args is [InboxService.Command, var database, var folder])
{
    await InboxService.RunAsync(database, folder);
    return 0;
}

// The arguments are those that Gossip.Crash passes to its own instances, beginning with the verb.
return await SeatApplication.RunAsync(args[1..]);
