using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using RetailChain;
using RetailChain.Shop;

// The settings are beside the program, and the data is in the working directory.
var builder = WebApplication.CreateBuilder(
    new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
var settings = builder.Configuration.GetRequiredSection("Shop").Get<ShopSettings>()!;

builder.Services.AddSingleton(settings);
builder.Services.AddDbContext<ShopContext>(db => db.UseSqlite("Data Source=shop.db"));
builder.Services.AddGossipOutbox<ShopContext>();
builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
    .AddRetailMessages()
    .AddLatest<Price>(FleetTopics.Common)
    .WithConsumerGroup<AfterSales, ReceiptIssued>(FleetTopics.OwnSite, "shop-receipts")
    .WithConsumerGroup<AfterSales, ReminderDue>(FleetTopics.OwnSite, "shop-reminders");
builder.Services.AddHostedService<FileReceiver>();
builder.Services.AddRequestTimeouts();

var app = builder.Build();
await using (var scope = app.Services.CreateAsyncScope())
{
    await scope.ServiceProvider.GetRequiredService<ShopContext>().Database.EnsureCreatedAsync();
}

app.UseRequestTimeouts();
var till = app.MapGroup("");
till.WithRequestTimeout(settings.Timeout).AddEndpointFilter(Till.RequirePricesAsync);
till.MapGet("/prices/{product}", Till.GetPriceAsync);
till.MapPost("/sales", Till.SellAsync);
app.MapGet("/sales", (ShopContext db) => db.Sales.ToListAsync());
app.MapGet("/customers/{customer}/points", Till.GetPointsAsync);
app.MapGet("/files/{name}", (string name) =>
    FileReceiver.PathOf(name) is var path && File.Exists(path)
        ? Results.File(path)
        : Results.NotFound());
app.MapHealthChecks("/health");
app.MapGossip("/gossip");
await app.RunAsync();
