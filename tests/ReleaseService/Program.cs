using Gossip.Crash;

// The arguments are those that Gossip.Crash passes to its own instances, beginning with the verb.
return await SeatApplication.RunAsync(args[1..]);
