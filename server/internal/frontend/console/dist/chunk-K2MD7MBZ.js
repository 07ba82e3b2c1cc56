import{e as o,f as r}from"./chunk-B23X37OX.js";import"./chunk-4YO334CD.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
