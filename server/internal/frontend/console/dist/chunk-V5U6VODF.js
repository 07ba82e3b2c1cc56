import{e as o,f as r}from"./chunk-UL6FEBFH.js";import"./chunk-U7TXZAJI.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
