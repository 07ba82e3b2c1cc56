import{a as o,b as r,c as m}from"./chunk-C55B3G7D.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
