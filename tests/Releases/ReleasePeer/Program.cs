using Gossip.Tests.Releases;

// Usage: MEMBER-SECRET-FILE BOOTSTRAP-ADDRESS
await using var app = await PeerApplication.StartAsync(PeerApplication.Old, args[0], args[1]);
Console.WriteLine(PeerApplication.GetHubUrl(app));

// The input also ends if the test's process dies, so no peer is left behind.
await Console.In.ReadToEndAsync();
await app.StopAsync();
