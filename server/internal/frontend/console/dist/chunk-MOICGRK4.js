import{e as o,f as r}from"./chunk-OG6VRZHR.js";import"./chunk-EW25EXEN.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
